/**
 * The client's side of an exchange. Obtaining a ticket blocks until the KDC replies, so it runs on Node's thread pool. Only one such
 * call runs at a time: an unresponsive KDC must not occupy the threads that file I/O needs.
 */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { checkKeytab } from './acceptor.ts'
import { KerberosError } from './kerberos-error.ts'
import {
  acquisition,
  call,
  callAsync,
  complete,
  continueNeeded,
  expectStatus,
  type Handle,
  Handles,
  input,
  kerberosMechanism,
  type OutputBuffer,
  take,
} from './native/calls.ts'
import { realmOfHost } from './native/krb5-settings.ts'
import { library } from './native/library.ts'
import { SecurityContext } from './native/security-context.ts'
import { allowsNoSecurityLayer, noSecurityLayer } from './security-layer.ts'

export interface InitiatorLogin {
  /** Default: the first principal of the keytab, or the owner of the ticket cache. */
  readonly principal?: string | undefined
  /** The path of a keytab. Tickets obtained with it stay in memory, and are replaced after half of their lifetime. */
  readonly keytab?: string | undefined
  /** Used if there is no keytab. It is read for each exchange, and renewed. Default: the cache that `kinit` writes. */
  readonly ticketCache?: string | undefined
}

/** GSS_C_MUTUAL_FLAG, GSS_C_SEQUENCE_FLAG and GSS_C_INTEG_FLAG, as RFC 4752 requires. */
const flags = 2 | 8 | 32

/** Exchanges that wait for the thread pool, in order. The first one is running. */
const waiting = new Set<() => void>()

/** @throws KerberosError unless the ticket cache holds a valid ticket */
export async function checkTicketCache(login: InitiatorLogin): Promise<void> {
  const handles = new Handles()
  try {
    await acquire(login, handles)
  } finally {
    handles.release()
  }
}

export class GssapiInitiator {
  readonly #login: InitiatorLogin
  readonly #service: string
  readonly #context = new SecurityContext()
  #state: 'new' | 'queued' | 'requesting' | 'proof' | 'offer' | 'complete' | 'closed' = 'new'
  #wake = (): void => {}

  /** @param service the server's principal. Without a realm, `[domain_realm]` or else the client's realm applies. */
  constructor(login: InitiatorLogin, service: string) {
    this.#login = login
    this.#service = service
  }

  /** Whether the server has proved its identity and the last response has been produced. */
  get isComplete(): boolean {
    return this.#state === 'complete'
  }

  /** @returns the first token @throws KerberosError if no ticket can be obtained */
  async start(): Promise<Uint8Array> {
    if (this.#state !== 'new') throw ended()
    this.#state = 'queued'
    await new Promise<void>((resolve) => {
      this.#wake = resolve
      waiting.add(resolve)
      if (waiting.size === 1) resolve()
    })
    try {
      return await this.#request()
    } catch (error) {
      this.#state = 'closed'
      this.#context.close()
      throw error
    } finally {
      waiting.delete(this.#wake)
      waiting.values().next().value?.()
    }
  }

  /** @returns the response to a challenge @throws KerberosError if the server fails to prove its identity */
  evaluate(challenge: Uint8Array): Uint8Array {
    try {
      if (this.#state === 'proof') return this.#verify(challenge)
      if (this.#state === 'offer') return this.#choose(challenge)
      throw ended()
    } catch (error) {
      this.close()
      throw error
    }
  }

  /** Frees native memory and cancels `start`. An exchange that completes or fails frees its memory itself. */
  close(): void {
    // While another thread uses the context, `start` frees it.
    if (this.#state === 'proof' || this.#state === 'offer') this.#context.close()
    if (this.#state !== 'complete') this.#state = 'closed'
    this.#wake()
  }

  async #request(): Promise<Uint8Array> {
    this.#advance('queued', 'requesting')
    const handles = new Handles()
    try {
      const target = handles.name(withRealm(this.#service))
      const credential = await acquire(this.#login, handles)
      const output: OutputBuffer = {}
      const parameters = this.#initiation(credential, target, null, output)
      const status = await callAsync(library().initiate, ...parameters)
      const token = take(output)
      expectStatus(status, `cannot get a Kerberos ticket for ${this.#service}`, continueNeeded)
      this.#advance('requesting', 'proof')
      return token
    } finally {
      handles.release()
    }
  }

  #advance(from: 'queued' | 'requesting', to: 'requesting' | 'proof'): void {
    if (this.#state !== from) throw ended()
    this.#state = to
  }

  #verify(proof: Uint8Array): Uint8Array {
    const failure = `the server could not prove that it is ${this.#service}`
    if (proof.length === 0) throw new KerberosError(failure)
    const handles = new Handles()
    try {
      const output: OutputBuffer = {}
      const target = handles.name(withRealm(this.#service))
      const parameters = this.#initiation([null], target, input(proof), output)
      const status = call(library().initiate, ...parameters)
      const token = take(output)
      expectStatus(status, failure, complete)
      this.#state = 'offer'
      return token
    } finally {
      handles.release()
    }
  }

  #choose(offer: Uint8Array): Uint8Array {
    if (!allowsNoSecurityLayer(this.#context.unwrap(offer)))
      throw new KerberosError('the server requires a SASL security layer, which is not supported')
    const choice = this.#context.wrap(noSecurityLayer)
    this.#state = 'complete'
    this.#context.close()
    return choice
  }

  /** The parameters of `gss_init_sec_context`. */
  #initiation(
    credential: Handle,
    target: Handle,
    token: object | null,
    output: OutputBuffer,
  ): unknown[] {
    const context = this.#context.handle
    const request = [credential[0], context, target[0], kerberosMechanism, flags, 0, null, token]
    return [...request, null, output, null, null]
  }
}

async function acquire(login: InitiatorLogin, handles: Handles): Promise<Handle> {
  const { principal, keytab, ticketCache } = login
  const store =
    keytab === undefined
      ? { ccache: ticketCache }
      : { client_keytab: `FILE:${keytab}`, ccache: memoryCacheOf(login) }
  const credential = handles.credential()
  const seconds: [number] = [0]
  const parameters = acquisition(handles.name(principal), 'initiate', store, credential, seconds)
  const source =
    keytab === undefined
      ? `the ticket cache${ticketCache === undefined ? '' : ` ${ticketCache}`} (run kinit to fill it)`
      : `the keytab ${keytab}`
  const status = await callAsync(library().acquireCredential, ...parameters)
  // The library reports an unusable keytab as a missing ticket cache.
  if (status.major !== complete && keytab !== undefined) checkKeytab(login)
  expectStatus(
    status,
    `cannot log in to Kerberos${principal === undefined ? '' : ` as ${principal}`} with ${source}`,
  )
  if (keytab === undefined) {
    if (seconds[0] === 0) throw new KerberosError(`the ticket in ${source} has expired`)
    scheduleRenewal(ticketCache, seconds[0] * 1000, () => checkTicketCache(login))
  }
  return credential
}

/** Logins with the same keytab and principal share their tickets. */
function memoryCacheOf({ keytab, principal }: InitiatorLogin): string {
  const key = JSON.stringify([keytab, principal, process.env['KRB5_CONFIG']])
  return `MEMORY:quorate-${createHash('sha256').update(key).digest('hex')}`
}

function withRealm(service: string): string {
  if (service.includes('@')) return service
  const host = service.split('/')[1]
  return `${service}@${host === undefined ? '' : realmOfHost(host)}`
}

function ended(): KerberosError {
  return new KerberosError('the Kerberos exchange has already ended')
}

/** The caches with a scheduled or running renewal. Undefined is the default cache. */
const scheduled = new Set<string | undefined>()
const delayMsMin = 1000
const delayMsMax = 24 * 3_600_000
const kinitTimeoutMs = 60_000

/**
 * Renews the cache with `kinit -R`, as Apache ZooKeeper does, without keeping the process alive. It does so after
 * half of its ticket's remaining lifetime. A failure is not reported here: the ticket may not be renewable, or
 * another program may replace it. If it does expire, the next login fails and says so.
 * @param recheck reads the cache after an attempt, and calls this function again while its ticket is valid
 */
function scheduleRenewal(
  cache: string | undefined,
  lifetimeMs: number,
  recheck: () => Promise<void>,
): void {
  if (scheduled.has(cache)) return
  scheduled.add(cache)
  const renew = (): void => {
    const words = cache === undefined ? ['-R'] : ['-R', '-c', cache]
    const kinit = spawn('kinit', words, { stdio: 'ignore' })
    const timer = setTimeout(() => kinit.kill(), kinitTimeoutMs).unref()
    kinit.on('error', () => {})
    kinit.once('close', () => {
      clearTimeout(timer)
      scheduled.delete(cache)
      recheck().catch(() => {})
    })
    kinit.unref()
  }
  setTimeout(renew, Math.min(Math.max(lifetimeMs / 2, delayMsMin), delayMsMax)).unref()
}
