/* lookup NAME COUNT: prints the IPv4 addresses that COUNT calls of getaddrinfo return. */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv) {
  if (argc != 3) return 2;
  struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list;
  for (int left = atoi(argv[2]); left > 0; left--) {
    if (getaddrinfo(argv[1], NULL, &hints, &list) != 0) continue;
    for (struct addrinfo *at = list; at != NULL; at = at->ai_next)
      if (at->ai_family == AF_INET) puts(inet_ntoa(((struct sockaddr_in *)at->ai_addr)->sin_addr));
    freeaddrinfo(list);
  }
  return 0;
}
