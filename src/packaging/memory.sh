# shellcheck shell=sh disable=SC2034
# Tunes the memory use of the server, and sets `$memory` to its Node options. Other commands keep
# the defaults, because the programs that they start would inherit the environment.
memory=
subcommand=${1:-server}
# With the server's options, V8 rejects the code cache of Node's own modules, and starts slower.
for argument in "$@"; do
  case "$argument" in
  --help | -h | --version | -V) subcommand=help ;;
  esac
done
case "$subcommand" in
server | -*)
  # glibc keeps freed memory in one pool per thread, and raises its mmap threshold to the largest
  # freed block. With one pool and a fixed threshold, large buffers go back to the kernel.
  export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-1}"
  export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_:-131072}"
  export MALLOC_TRIM_THRESHOLD_="${MALLOC_TRIM_THRESHOLD_:-4194304}"
  # Short builtin calls map a second copy of V8's built-in code.
  memory=--no-short-builtin-calls
  # After a burst, V8 compacts the heap once the process is quiet, and then releases the free pages.
  # By default each step waits 8 s.
  memory="$memory --memory-reducer-delay-ms=3000 --memory-pool-timeout=2"
  # V8 would let the heap grow to four times the live data before it collects garbage.
  memory="$memory --heap-growing-percent=80"
  # Any steady load grows the young generation to its limit. A larger one saves no CPU time.
  case "${NODE_OPTIONS:-}" in
  *--max[-_]semi[-_]space[-_]size* | *--max[-_]heap[-_]size*) ;;
  *) memory="$memory --max-semi-space-size=8" ;;
  esac
  # V8's own heap limit is at most 4 GiB, however much memory the host or cgroup has.
  case "${NODE_OPTIONS:-}" in
  *--max[-_]old[-_]space[-_]size* | *--max[-_]heap[-_]size*) ;;
  *) memory="$memory --max-old-space-size-percentage=75" ;;
  esac
  ;;
esac
