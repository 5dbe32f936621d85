// Replaces this process on Linux x64 when the running Node is too old to have process.execve.
'use strict'

const { SIGUSR1 } = require('os').constants.signals

const F_SETFD = 2
const SIG_IGN = 1

/** Does not return. Throws if the foreign function library is missing or the program cannot be executed. */
module.exports = function exec(program, argv, inherited) {
  const koffi = require('@koromix/koffi-linux-x64')
  const libc = koffi.load('libc.so.6')
  const fcntl = libc.func('int fcntl(int, int, ...)')
  const signal = libc.func('intptr_t signal(int, intptr_t)')
  const execv = libc.func('int execv(const char *, const char **)')
  // Node marks inherited descriptors close-on-exec.
  for (const fd of [0, 1, 2, ...inherited]) fcntl(fd, F_SETFD, 'int', 0)
  // A handler does not survive exec, and the default action of SIGUSR1 is to end the process.
  signal(SIGUSR1, SIG_IGN)
  execv(program, [...argv, null])
  throw new Error(`execv ${program}: ${require('util').getSystemErrorName(-koffi.errno())}`)
}
