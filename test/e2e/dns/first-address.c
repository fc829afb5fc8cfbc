/* first-address COUNT NAME...: looks each name up COUNT times, and prints "NAME FIRST SIZE" for
 * each lookup: the address that a program would try first, and how many it could try. */
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

int main(int argc, char **argv) {
  if (argc < 3) return 2;
  struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list;
  for (int name = 2; name < argc; name++) {
    for (int left = atoi(argv[1]); left > 0; left--) {
      int error = getaddrinfo(argv[name], NULL, &hints, &list);
      if (error != 0) {
        fprintf(stderr, "%s: %s\n", argv[name], gai_strerror(error));
        return 1;
      }
      char first[64];
      getnameinfo(list->ai_addr, list->ai_addrlen, first, sizeof first, NULL, 0, NI_NUMERICHOST);
      int size = 0;
      for (struct addrinfo *at = list; at != NULL; at = at->ai_next) size++;
      printf("%s %s %d\n", argv[name], first, size);
      freeaddrinfo(list);
    }
  }
  return 0;
}
