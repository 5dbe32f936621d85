/* Preloaded on each machine of a site. It binds wildcard listeners and outgoing connections to the machine's own loopback address, OWN_ADDRESS,
 * which also stands for 127.0.0.1. All machines can then use the same ports, and peers see the address that a certificate names. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static in_addr_t own(void) { return inet_addr(getenv("OWN_ADDRESS")); }

static int call(long number, int fd, const struct sockaddr *address, socklen_t size) {
  if (address->sa_family == AF_INET) {
    struct sockaddr_in v4 = *(const struct sockaddr_in *)address;
    if (v4.sin_addr.s_addr == INADDR_ANY || v4.sin_addr.s_addr == htonl(INADDR_LOOPBACK)) v4.sin_addr.s_addr = own();
    return syscall(number, fd, &v4, sizeof v4);
  }
  if (address->sa_family == AF_INET6) {
    struct sockaddr_in6 v6 = *(const struct sockaddr_in6 *)address;
    if (IN6_IS_ADDR_UNSPECIFIED(&v6.sin6_addr)) {
      v6.sin6_addr.s6_addr32[2] = htonl(0xffff);
      v6.sin6_addr.s6_addr32[3] = own();
    }
    return syscall(number, fd, &v6, sizeof v6);
  }
  return syscall(number, fd, address, size);
}

int bind(int fd, const struct sockaddr *address, socklen_t size) { return call(SYS_bind, fd, address, size); }

int connect(int fd, const struct sockaddr *address, socklen_t size) {
  struct sockaddr_in source = {.sin_family = AF_INET};
  /* This fails harmlessly if the socket is already bound. */
  if (address->sa_family == AF_INET) bind(fd, (struct sockaddr *)&source, sizeof source);
  return call(SYS_connect, fd, address, size);
}
