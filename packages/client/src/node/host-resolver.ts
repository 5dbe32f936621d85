/**
 * Resolves host names, and remembers the answers so that connections survive an outage of the name service.
 *
 * 1. Every request asks the system again, so an address that has changed is found at once (ZOOKEEPER-1506, 2184).
 * 2. The last answer is used if the lookup fails or is slow. That includes "no such name", which a name server that has lost its records
 *    also reports. A late answer is kept for the next request.
 * 3. Equal requests share one lookup. An unanswered lookup occupies a thread of the pool that fsync uses too, for many seconds.
 * 4. A name that stays unknown has been withdrawn, and its address may be another host's. It is forgotten soon if other names of its
 *    domain resolve, and otherwise after a day. Other failures never expire an answer.
 */
import dns, { type LookupAddress } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'

/** The forward and reverse DNS lookups that host name verification needs. Both reject if there is no answer. */
export interface NameService {
  addressesOf(name: string): Promise<readonly string[]>
  nameOf(address: string): Promise<string>
}

/** How long a lookup may take before the last answer is used instead. */
const unreachableAfterMs = 250
/** The limit on remembered answers of each kind. The one that was confirmed longest ago is dropped first. */
export const answersMax = 1_024
const withdrawnAfterMs = 30_000
const withdrawnAfterMsMax = 86_400_000
/** One name that resolves does not show a working name service, because a host's own name is often in its hosts file. */
const witnessesMin = 2

interface Known<Answer> {
  readonly answer: Answer
  readonly atMs: number
  /** When the name service first reported "no such name" after this answer. */
  unknownSinceMs?: number
}

interface Lookup<Answer> {
  readonly answer: Promise<Answer>
  /** Resolves when the lookup has ended or has become slow. */
  readonly waited: Promise<void>
}

class LastAnswers<Answer> {
  readonly #answerByHost = new Map<string, Known<Answer>>()
  readonly #lookupByQuestion = new Map<string, Lookup<Answer>>()

  async get(host: string, ask: () => Promise<Answer>, question: string = host): Promise<Answer> {
    const lookup = this.#lookupByQuestion.get(question) ?? this.#start(host, ask, question)
    await lookup.waited
    return this.#answerByHost.get(host)?.answer ?? (await lookup.answer)
  }

  #start(host: string, ask: () => Promise<Answer>, question: string): Lookup<Answer> {
    const answer = ask()
      .then(
        (found) => this.#remember(host, found),
        (error: unknown) => {
          if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') this.#forgetIfWithdrawn(host)
          throw error
        },
      )
      .finally(() => this.#lookupByQuestion.delete(question))
    const waited = new Promise<void>((resolve) => {
      // `setImmediate` lets a DNS answer that arrived during a pause of this process be handled before the timeout.
      const timer = setTimeout(() => setImmediate(resolve), unreachableAfterMs)
      const ended = (): void => resolve(clearTimeout(timer))
      answer.then(ended, ended)
    })
    this.#lookupByQuestion.set(question, { answer, waited })
    return { answer, waited }
  }

  #forgetIfWithdrawn(host: string): void {
    const known = this.#answerByHost.get(host)
    if (known === undefined || isIP(host) !== 0) return
    const sinceMs = (known.unknownSinceMs ??= performance.now())
    const witnesses = [...this.#answerByHost].filter(
      ([name, { atMs, unknownSinceMs }]) =>
        atMs > sinceMs &&
        unknownSinceMs === undefined &&
        name !== 'localhost' &&
        domainOf(name) === domainOf(host),
    )
    const limitMs = witnesses.length >= witnessesMin ? withdrawnAfterMs : withdrawnAfterMsMax
    if (performance.now() - sinceMs >= limitMs) this.#answerByHost.delete(host)
  }

  #remember(host: string, answer: Answer): Answer {
    this.#answerByHost.delete(host)
    this.#answerByHost.set(host, { answer, atMs: performance.now() })
    if (this.#answerByHost.size > answersMax)
      this.#answerByHost.delete(this.#answerByHost.keys().next().value!)
    return answer
  }
}

function domainOf(name: string): string {
  return name.replace(/^[^.]*/, '')
}

export class HostResolver implements NameService {
  readonly #ask: LookupFunction
  readonly #addresses = new LastAnswers<readonly LookupAddress[]>()
  readonly #names = new LastAnswers<string>()

  constructor(ask: LookupFunction = (...request) => dns.lookup(...request)) {
    this.#ask = ask
  }

  /** For the `lookup` option of `net.connect`. */
  readonly lookup: LookupFunction = (name, { all, hints }, answer) => {
    // The callback runs outside the promise, so that its exceptions are not mistaken for a failed lookup.
    this.#resolve(name, hints).then(
      (found) =>
        all === true
          ? process.nextTick(answer, null, [...found])
          : process.nextTick(answer, null, found[0]!.address, found[0]!.family),
      (error: unknown) => process.nextTick(answer, error),
    )
  }

  /** IPv4 addresses come first, as in Java. */
  async addressesOf(name: string): Promise<readonly string[]> {
    const found = await this.#resolve(name)
    return found.toSorted((a, b) => a.family - b.family).map(({ address }) => address)
  }

  nameOf(address: string): Promise<string> {
    const ask = async (): Promise<string> => (await dns.promises.lookupService(address, 0)).hostname
    return this.#names.get(address, ask)
  }

  #resolve(name: string, hints = 0): Promise<readonly LookupAddress[]> {
    const ask = (): Promise<readonly LookupAddress[]> =>
      new Promise((resolve, reject) => {
        this.#ask(name, { all: true, hints }, (error, found) => {
          if (!error && Array.isArray(found) && found.length > 0) resolve(found)
          else reject(error ?? new Error(`${name} has no address`))
        })
      })
    const host = name.toLowerCase()
    return this.#addresses.get(host, ask, `${hints} ${host}`)
  }
}

/** Shared by the clients and servers of this thread. */
export const hostResolver: HostResolver = new HostResolver()

/** Converts an IPv4-mapped IPv6 address to IPv4, so that limits and ACLs treat it as IPv4. */
export function plainAddress(address: string): string {
  return address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address
}
