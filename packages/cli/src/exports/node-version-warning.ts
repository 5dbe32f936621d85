/**
 * The `quorate` command switches to the pinned Node by itself, but a program that imports the libraries runs on whichever Node started
 * it. If that Node lacks the built-ins that they use, this warning explains the failure that will follow.
 */
let hasWarned = false

export function warnOfUnsupportedNode(): void {
  if (hasWarned || 'withResolvers' in Promise) return
  hasWarned = true
  process.emitWarning(
    `Quorate needs Node 22.15 or later, but this is Node ${process.versions.node}; on Linux x64, "npx node" runs the Node that was installed with Quorate.`,
    { code: 'QUORATE_NODE_UNSUPPORTED' },
  )
}
