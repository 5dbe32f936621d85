/** Logs a benchmark session in with SASL. */
import { saslMechanism } from '@quorate/client/node/sasl-option'
import type { SaslLogin } from '../connection/security-options.ts'

/** @param exchangeToken sends one SASL request and returns the token of its reply */
export async function logIn(
  login: SaslLogin,
  server: { readonly host: string; readonly port: number },
  exchangeToken: (token: Uint8Array) => Promise<Uint8Array | null>,
): Promise<void> {
  const exchange = saslMechanism(login)(server)
  try {
    let token: Uint8Array | undefined =
      'start' in exchange ? await exchange.start() : new Uint8Array(0)
    for (let isFirst = true; token !== undefined; isFirst = false) {
      const challenge = await exchangeToken(token)
      if (challenge === null && isFirst) throw new Error('SASL is not enabled on the server.')
      token = await exchange.answer(challenge ?? new Uint8Array(0))
    }
  } catch (cause) {
    throw new Error(`The SASL login failed: ${(cause as Error).message}`, { cause })
  } finally {
    if ('close' in exchange) exchange.close?.()
  }
}
