/** Checks an instance over HTTP or TCP, and decides when its state has changed. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { urlToHttpOptions } from 'node:url'

export interface CheckOptions {
  readonly url: URL
  readonly intervalMs: number
  readonly timeoutMs: number
  /** The number of failures in a row that unlists the instance. */
  readonly failuresMax: number
  readonly isInsecure: boolean
}

/** Until its first pass, a program is probably starting, and should be listed as soon as it is up. */
const startIntervalMsMax = 250
/** An instance that has failed must pass this often in a row. */
const recoveryPasses = 2

/** The `read` function of `--check`. Its error does not repeat the text, which may contain a password. */
export function checkUrl(text: string, flag: string): URL {
  try {
    const url = new URL(text)
    // This throws if the credentials are not validly percent-encoded.
    const { port } = urlToHttpOptions(url)
    if (url.protocol === 'tcp:' ? port : /^https?:$/.test(url.protocol)) return url
  } catch {
    // The message below applies.
  }
  throw new Error(
    `Invalid ${flag}: expected a URL such as http://127.0.0.1:8080/health, https://HOST/health or tcp://127.0.0.1:8080.`,
  )
}

/**
 * Yields the first result, and then each change: undefined if the instance is healthy, and otherwise a sentence with the reason. It
 * ends when the signal aborts.
 */
export async function* healthChanges(
  options: CheckOptions,
  signal: AbortSignal,
): AsyncGenerator<string | undefined> {
  const { url, intervalMs, failuresMax } = options
  let isHealthy: boolean | undefined
  let hasPassed = false
  let contraryCount = 0
  while (!signal.aborted) {
    const problem = await problemOf(options, signal)
    if (signal.aborted) return
    const isPass = problem === undefined
    contraryCount = isPass === isHealthy ? 0 : contraryCount + 1
    if (contraryCount >= (isHealthy ? failuresMax : hasPassed ? recoveryPasses : 1)) {
      isHealthy = isPass
      contraryCount = 0
      // The credentials and the query may be secret.
      yield (
        problem && `The check of ${url.protocol}//${url.host}${url.pathname} fails (${problem}).`
      )
    }
    hasPassed ||= isPass
    const pauseMs = hasPassed ? intervalMs : Math.min(intervalMs, startIntervalMsMax)
    await delay(pauseMs, undefined, { signal }).catch(() => {})
  }
}

async function problemOf(options: CheckOptions, stop: AbortSignal): Promise<string | undefined> {
  const attempt = new AbortController()
  const abort = (): void => attempt.abort()
  using _ = setTimeout(abort, options.timeoutMs)
  stop.addEventListener('abort', abort)
  try {
    return await probe(options, attempt.signal)
  } catch (error) {
    if (attempt.signal.aborted) return `no answer within ${options.timeoutMs} ms`
    return (error as NodeJS.ErrnoException).code ?? 'invalid answer'
  } finally {
    stop.removeEventListener('abort', abort)
  }
}

async function probe(
  { url, isInsecure }: CheckOptions,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (url.protocol === 'tcp:') {
    const socket = connect({ host: urlToHttpOptions(url).hostname!, port: Number(url.port) })
    await once(socket, 'connect', { signal }).finally(() => socket.destroy())
    return undefined
  }
  const { get } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'))
  // Without the global agent, no proxy applies and each check opens a new connection, as a new client would.
  const request = get(url, { agent: false, signal, rejectUnauthorized: !isInsecure })
  request.on('error', () => {})
  const [response] = (await once(request, 'response', { signal })) as [IncomingMessage]
  // Servers log an error if the client leaves before the end of the body. The status decides even if that end never comes.
  await once(response.resume(), 'close', { signal }).catch(() => {})
  const status = response.statusCode!
  return status >= 200 && status < 300 ? undefined : `status ${status}`
}
