/** Preloaded to give Node on Linux some restrictions of Windows. Paths, sockets and the shell remain those of Linux. */
const { ChildProcess } = require('node:child_process')
const fs = require('node:fs')
const { Server } = require('node:net')

Object.defineProperty(process, 'platform', { value: 'win32' })
for (const name of ['execve', 'getuid', 'geteuid']) delete process[name]

const failure = (code, call) => Object.assign(new Error(`${code}: ${call}`), { code })

/** Makes all forms of a file system call fail with EPERM for some arguments. */
function deny(name, isDenied) {
  const blocking = fs[`${name}Sync`]
  const withCallback = fs[name]
  const promised = fs.promises[name]
  fs[`${name}Sync`] = (...args) => {
    if (isDenied(...args)) throw failure('EPERM', name)
    return blocking(...args)
  }
  fs[name] = (...args) =>
    isDenied(...args)
      ? process.nextTick(args.at(-1), failure('EPERM', name))
      : withCallback(...args)
  fs.promises[name] &&= (...args) =>
    isDenied(...args) ? Promise.reject(failure('EPERM', name)) : promised(...args)
}

function openPaths() {
  return fs.readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      return fs.readlinkSync(`/proc/self/fd/${descriptor}`)
    } catch {
      return []
    }
  })
}

// Only a file that is open for writing can be flushed.
const isReadOnly = (descriptor) => (fs.lstatSync(`/proc/self/fd/${descriptor}`).mode & 0o200) === 0
deny('fsync', isReadOnly)
deny('fdatasync', isReadOnly)
// An open file cannot be replaced, and its directory cannot be renamed.
deny('rename', (from, to) => openPaths().some((it) => it === to || it.startsWith(`${from}/`)))

// Every signal ends a process at once.
ChildProcess.prototype.kill = new Proxy(Reflect.get(ChildProcess.prototype, 'kill'), {
  apply: (kill, child) => kill.call(child, 'SIGKILL'),
})

// Hyper-V reserves ranges of ports.
Server.prototype.listen = new Proxy(Reflect.get(Server.prototype, 'listen'), {
  apply(listen, server, args) {
    if (![2181, 2182, 2183, 8080, 8081, 8082].includes(args[0]?.port))
      return listen.apply(server, args)
    setImmediate(() => server.emit('error', failure('EACCES', 'listen')))
    return server
  },
})

require('node:module').syncBuiltinESMExports()
