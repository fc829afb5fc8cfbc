/*
 * A disk that can lose power, fail and be slow: an LD_PRELOAD library for tests.
 *   DISK_DATA    the watched directory, which must have no subdirectories
 *   DISK_SYNCED  a directory that receives the durable state: contents as of the last fsync of
 *                their file, names as of the last fsync of their directory
 *   DISK_FAIL    the n-th call that writes to the watched directory fails with EIO, once
 *   DISK_SYNC_US extra latency of each fsync, in microseconds
 * To simulate a power cut, kill the process and replace the directory with DISK_SYNCED.
 * Unlike on a real disk, an unlink is durable immediately and synced data is never torn.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FDS 4096
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* Per descriptor: the range written since the last fsync, empty if from >= to. */
static off_t dirty_from[FDS], dirty_to[FDS];
static long calls;

/* Returns the name of a watched file, "" for the directory itself, or NULL for anything else. */
static const char *watched(int fd, char *path) {
  const char *data = getenv("DISK_DATA");
  char link[64];
  if (data == NULL || fd < 0 || fd >= FDS) return NULL;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  size_t prefix = strlen(data);
  if (length < 0) return NULL;
  path[length] = 0;
  if (strncmp(path, data, prefix) != 0) return NULL;
  if (path[prefix] == 0) return "";
  return path[prefix] == '/' ? path + prefix + 1 : NULL;
}

/* Returns true for the n-th call, and logs that call to stderr. */
static int fails(const char *call, const char *name) {
  const char *nth = getenv("DISK_FAIL");
  if (nth == NULL || __atomic_add_fetch(&calls, 1, __ATOMIC_SEQ_CST) != atol(nth)) return 0;
  dprintf(2, "disk: %s failed on '%s'\n", call, name);
  errno = EIO;
  return 1;
}

/* "data-NAME" holds the durable contents. "name-NAME" marks the directory entry as durable. */
static int synced(const char *kind, const char *name, char *path) {
  const char *folder = getenv("DISK_SYNCED");
  if (folder == NULL) return 0;
  snprintf(path, PATH_MAX, "%s/%s-%s", folder, kind, name);
  return 1;
}

static void copy(int from, int to, off_t start, off_t end) {
  static char buffer[1 << 16];
  while (start < end) {
    size_t want = end - start < (off_t)sizeof buffer ? (size_t)(end - start) : sizeof buffer;
    ssize_t got = pread(from, buffer, want, start);
    if (got <= 0) return;
    if (REAL(pwrite64)(to, buffer, (size_t)got, start) != got) abort();
    start += got;
  }
}

static void keep_data(int fd, const char *name) {
  char path[PATH_MAX], self[64];
  struct stat now;
  if (!synced("data", name, path) || fstat(fd, &now) != 0) return;
  snprintf(self, sizeof self, "/proc/self/fd/%d", fd);
  int from = open(self, O_RDONLY), to = open(path, O_RDWR | O_CREAT, 0600);
  if (from < 0 || to < 0) abort();
  copy(from, to, dirty_from[fd], dirty_to[fd]);
  if (REAL(ftruncate64)(to, now.st_size) != 0) abort();
  dirty_from[fd] = dirty_to[fd] = 0;
  close(from);
  close(to);
}

static void keep_names(void) {
  char path[PATH_MAX];
  DIR *folder = opendir(getenv("DISK_DATA"));
  for (struct dirent *one; folder != NULL && (one = readdir(folder)) != NULL;)
    if (one->d_name[0] != '.' && synced("name", one->d_name, path))
      close(open(path, O_WRONLY | O_CREAT, 0600));
  if (folder != NULL) closedir(folder);
}

static int sync_with(int (*real)(int), int fd) {
  char path[PATH_MAX];
  const char *name = watched(fd, path), *slow = getenv("DISK_SYNC_US");
  if (name == NULL) return real(fd);
  if (fails("fsync", name)) return -1;
  if (slow != NULL) usleep((useconds_t)atol(slow));
  pthread_mutex_lock(&lock);
  int result = real(fd);
  if (result == 0 && *name == 0) keep_names();
  if (result == 0 && *name != 0) keep_data(fd, name);
  pthread_mutex_unlock(&lock);
  return result;
}

int fsync(int fd) { return sync_with(REAL(fsync), fd); }
int fdatasync(int fd) { return sync_with(REAL(fdatasync), fd); }

ssize_t pwrite64(int fd, const void *bytes, size_t count, off_t at) {
  char path[PATH_MAX];
  const char *name = watched(fd, path);
  if (name == NULL) return REAL(pwrite64)(fd, bytes, count, at);
  if (fails("write", name)) return -1;
  pthread_mutex_lock(&lock);
  ssize_t result = REAL(pwrite64)(fd, bytes, count, at);
  int is_clean = dirty_from[fd] >= dirty_to[fd];
  if (is_clean || at < dirty_from[fd]) dirty_from[fd] = at;
  if (is_clean || at + (off_t)count > dirty_to[fd]) dirty_to[fd] = at + (off_t)count;
  pthread_mutex_unlock(&lock);
  return result;
}

int ftruncate64(int fd, off_t size) {
  char path[PATH_MAX];
  const char *name = watched(fd, path);
  if (name != NULL && fails("truncate", name)) return -1;
  return REAL(ftruncate64)(fd, size);
}

int unlink(const char *file) {
  char path[PATH_MAX];
  const char *data = getenv("DISK_DATA"), *slash = strrchr(file, '/');
  int is_watched = data != NULL && slash != NULL && strlen(data) == (size_t)(slash - file) &&
                   strncmp(file, data, strlen(data)) == 0;
  if (is_watched && fails("unlink", slash + 1)) return -1;
  int result = REAL(unlink)(file);
  if (is_watched && synced("data", slash + 1, path)) REAL(unlink)(path);
  if (is_watched && synced("name", slash + 1, path)) REAL(unlink)(path);
  return result;
}
