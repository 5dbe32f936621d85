/** Client commands run without --disable-sigusr1, so a SIGUSR1 during Node's startup may have opened its debugger port. */

export function closeUnwantedDebugger(): void {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
  if (!process.features.inspector || /--inspect(?!-p)/.test(flags)) return
  const inspector = process.getBuiltinModule('node:inspector')
  if (inspector.url() !== undefined) inspector.close()
}
