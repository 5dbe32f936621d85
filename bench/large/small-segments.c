// Preloaded into a load process, this gives its connections the segment size of Ethernet, which Node cannot set. With the 64 KiB
// segments of the loopback interface, the kernel buffers megabytes for each slow client, and the server has nothing left to hold.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/syscall.h>
#include <unistd.h>

int connect(int descriptor, const struct sockaddr *address, socklen_t length) {
  int bytes = 1460;
  setsockopt(descriptor, IPPROTO_TCP, TCP_MAXSEG, &bytes, sizeof bytes);
  return syscall(SYS_connect, descriptor, address, length);
}
