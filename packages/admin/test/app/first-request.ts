/** A program of load-app.slow.test.ts. For each path, it sends a request and prints the files that each event-loop iteration has loaded. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { registerHooks } from 'node:module'
import { resolveConfig } from '@quorate/config/server-config'
import { startAdmin } from '../../src/start-admin.ts'

// A process that has an admin server has also loaded the server.
await import('@quorate/server/lifecycle/start-server')

const { config } = resolveConfig({ file: undefined })
const admin = await startAdmin({
  config: { ...config, admin: { ...config.admin!, port: 0 } },
  log: { write() {} },
})

let files: string[] = []
registerHooks({
  load(url, context, next) {
    if (url.startsWith('file:')) files.push(url)
    return next(url, context)
  },
})

const results: string[][][] = []
for (const path of process.argv.slice(2)) {
  const iterations: string[][] = []
  results.push(iterations)
  const endIteration = (): void => {
    if (files.length > 0) iterations.push(files)
    files = []
  }
  const watch = (): void => {
    endIteration()
    next = setImmediate(watch)
  }
  let next = setImmediate(watch)
  const [response] = (await once(get(admin.url + path), 'response')) as [IncomingMessage]
  await response.toArray()
  if (response.statusCode !== 200) throw new Error(`${path}: status ${response.statusCode}`)
  clearImmediate(next)
  endIteration()
}
await admin.stop()
process.stdout.write(JSON.stringify(results))
