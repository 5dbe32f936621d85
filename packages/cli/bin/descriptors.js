// Finds the file descriptors above 2 that this process has inherited. Node marks them close-on-exec before any script runs, so they
// must be told from Node's own by their kind. Only Linux shows that.
'use strict'

const fs = require('fs')

/** Call this before any file or stream is opened. */
module.exports = function inheritedDescriptors() {
  const own = descriptorsOf('self')
  const parents = descriptorsOf(process.ppid)
  // Node holds both ends of its own pipes. So does a child of make, but it shares that pipe with its parent.
  const isOwnPipe = ({ target, mode }) =>
    target.startsWith('pipe:') &&
    own.some((other) => other.target === target && other.mode !== mode) &&
    !parents.some((other) => other.target === target)
  return own
    .filter((entry) => entry.fd > 2 && !entry.target.startsWith('anon_inode:') && !isOwnPipe(entry))
    .map(({ fd }) => fd)
}

/** The mode of a descriptor's link shows whether it is open for reading or writing. */
function descriptorsOf(pid) {
  const directory = `/proc/${pid}/fd`
  return orNone(() => fs.readdirSync(directory)).flatMap((name) => {
    const link = `${directory}/${name}`
    return orNone(() => [
      { fd: Number(name), target: fs.readlinkSync(link), mode: fs.lstatSync(link).mode },
    ])
  })
}

function orNone(list) {
  try {
    return list()
  } catch {
    // The descriptor was closed meanwhile, the process belongs to another user, or there is no /proc.
    return []
  }
}
