/** Preloaded into a server. SIGUSR2 blocks its event loop with work that reports progress, and SIGWINCH with an endless loop. */

const built = import.meta.resolve('../../dist/event-loop/progress.js')
const { progressed } = (await import(built)) as { readonly progressed: () => void }

process.on('SIGUSR2', () => {
  const untilMs = performance.now() + 2_500
  const cell = new Int32Array(new SharedArrayBuffer(4))
  while (performance.now() < untilMs) {
    Atomics.wait(cell, 0, 0, 5)
    progressed()
  }
  process.stdout.write('work done\n')
})
process.on('SIGWINCH', () => {
  for (;;) performance.now()
})
