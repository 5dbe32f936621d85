/**
 * Chooses the network of a run. It uses network namespaces if the kernel supports every fault. Otherwise (netem is an optional module),
 * even seeds use relays and odd seeds use namespaces, so that both real packet loss and delays are tested.
 */
import type { Prng } from '@quorate/simulator/prng'
import type { FaultNetwork, NetworkPlan } from './fault-network.ts'
import { NamespaceNetwork } from './namespace-network.ts'
import { RelayNetwork } from './relay-network.ts'

export type NetworkChoice = 'auto' | 'namespaces' | 'relays'

export const networkChoices: readonly NetworkChoice[] = ['auto', 'namespaces', 'relays']

const impairmentCount = 3

/**
 * @param print receives the reasons for the choice
 * @throws Error when namespaces are asked for and can't be had
 */
export async function chooseNetwork(options: {
  readonly choice: NetworkChoice
  readonly seed: number
  readonly plan: NetworkPlan
  readonly random: Prng
  readonly print: (line: string) => void
}): Promise<FaultNetwork> {
  const { choice, seed, plan, random, print } = options
  if (choice === 'relays') return RelayNetwork.create(plan, random)
  const refusal = NamespaceNetwork.refusal()
  if (refusal !== undefined) {
    if (choice === 'namespaces') throw new Error(`there can be no network namespaces: ${refusal}`)
    print(`network namespaces: not here (${refusal})`)
    return RelayNetwork.create(plan, random)
  }
  await NamespaceNetwork.sweep()
  const network = await NamespaceNetwork.create(plan)
  for (const what of network.missing) print(`network namespaces: ${what}`)
  const isWhole = network.impairments.size === impairmentCount
  if (isWhole || choice === 'namespaces' || seed % 2 === 1) return network
  network.dispose()
  print('network: this kernel cannot do everything; even seeds have relays, odd seeds namespaces')
  return RelayNetwork.create(plan, random)
}
