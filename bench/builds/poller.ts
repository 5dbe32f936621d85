/** The HTTP requests of Prometheus, a readiness probe and a console that shows its overview. */
import { get } from 'node:http'
import { setTimeout as elapsed } from 'node:timers/promises'

const paths = ['/metrics', '/readyz', '/v1/ensemble', '/v1/timeline', '/v1/series']
const intervalMs = 1_000

export class Poller {
  readonly #port: number

  constructor(port: number) {
    this.#port = port
  }

  /** The lines of zoo.cfg that start the admin server on this poller's port. */
  get serverSettings(): readonly string[] {
    return ['admin.enableServer=true', `admin.serverPort=${this.#port}`]
  }

  /** @throws Error unless the status is 200 */
  get(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      get({ host: '127.0.0.1', port: this.#port, path }, (response) => {
        if (response.statusCode !== 200)
          reject(new Error(`GET ${path} returned ${response.statusCode}.`))
        response.on('end', resolve).on('error', reject).resume()
      }).on('error', reject)
    })
  }

  async pollOnce(): Promise<void> {
    for (const path of paths) await this.get(path)
  }

  /** Polls every second until `work` has ended, and returns its result. */
  async pollDuring<Result>(work: Promise<Result>): Promise<Result> {
    const ended = Promise.allSettled([work]).then(() => 'ended')
    for (;;) {
      const next = elapsed(intervalMs)
      await this.pollOnce()
      if ((await Promise.race([next, ended])) === 'ended') return await work
    }
  }
}
