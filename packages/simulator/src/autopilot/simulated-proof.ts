/** What the proof on the links between members needs from the simulator. */
import type { ProofGatePorts } from '@quorate/cluster/peer-proof/proof-gate'
import type { ProofCipher } from '@quorate/cluster/peer-proof/proof-policy'
import type { Host } from '../host.ts'
import type { SimulatedMemberDriver } from '../server/simulated-member-driver.ts'
import type { World } from '../world.ts'

/** A stub that tells keys apart. The simulated network has no attackers. */
export const linkCredentials: { readonly key: string; readonly cipher: ProofCipher } = {
  key: 'key',
  cipher: { nonce: () => 'nonce', sign: (key, text) => `${key}${text.length}` },
}

export function gatePortsOf(
  clock: SimulatedMemberDriver,
  host: Host,
  world: World,
): ProofGatePorts {
  const write: ProofGatePorts['log']['write'] = ({ code, message }) => {
    host.note('%: %', code, message)
    world.reported(code)
  }
  return { clock, timeoutMs: 1_000, log: { write }, proofFailed: () => {} }
}
