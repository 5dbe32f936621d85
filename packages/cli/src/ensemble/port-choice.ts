/** Finds free ports on the loopback interface. Each port stays bound until `release`, so that it is not chosen twice. */
import { createSocket } from 'node:dgram'
import { createServer, type Server } from 'node:net'
import { EnsembleError } from './ensemble-error.ts'

export const loopback = '127.0.0.1'

export class PortChoice {
  readonly #holders: Server[] = []

  /** @returns whether the port was free */
  async take(port: number): Promise<boolean> {
    return (await this.#hold(port)) !== undefined
  }

  /** @returns the preferred port when it is free, otherwise one that the system chooses */
  async takeAny(preferred: number): Promise<number> {
    const port = (await this.#hold(preferred)) ?? (await this.#hold(0))
    if (port === undefined) throw new Error(`No port is free on ${loopback}.`)
    return port
  }

  /**
   * Takes a port that no other ensemble has chosen in this way, even one whose server is not listening yet or is restarting.
   * @param propose returns a random port, or 0 for one that the system chooses
   */
  async reserve(propose: () => number): Promise<number> {
    for (;;) {
      const port = await this.takeAny(propose())
      if (await claim(port)) return port
    }
  }

  async release(): Promise<void> {
    const closed = this.#holders
      .splice(0)
      .map((holder) => new Promise((resolve) => holder.close(resolve)))
    await Promise.all(closed)
  }

  /** @throws EnsembleError when the port cannot be bound for a reason other than being in use */
  #hold(port: number): Promise<number | undefined> {
    return new Promise((resolve, reject) => {
      // Drop connections: clients that are already looking for the ensemble would keep the port busy until they give up.
      const holder = createServer((client) => client.destroy())
      holder.once('error', (error: NodeJS.ErrnoException) => {
        // Windows has no privileged ports, but Hyper-V reserves ranges that can include 2181.
        const isReserved = error.code === 'EACCES' && process.platform === 'win32'
        if (error.code === 'EADDRINUSE' || isReserved) resolve(undefined)
        else reject(notAllowed(port, error))
      })
      holder.listen({ port, host: loopback, exclusive: true }, () => {
        this.#holders.push(holder)
        const address = holder.address()
        resolve(address !== null && typeof address === 'object' ? address.port : undefined)
      })
    })
  }
}

/** Binds the UDP port of the same number until this process exits. @returns false if it is bound already */
function claim(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const marker = createSocket('udp4').unref()
    marker.once('error', ({ code }: NodeJS.ErrnoException) => {
      marker.close()
      resolve(code !== 'EADDRINUSE')
    })
    marker.bind({ port, address: loopback, exclusive: true }, () => resolve(true))
  })
}

function notAllowed(port: number, cause: Error): EnsembleError {
  return new EnsembleError(
    'ENSEMBLE_PORT_TAKEN',
    `Cannot open ${loopback}:${port} (${cause.message}). Start a new ensemble with another --data-dir and a --client-port that this user may open.`,
    { cause },
  )
}
