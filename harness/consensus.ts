/** The consensus engines that an ensemble of Quorate servers is tested with. */
export const consensusEngines = ['zab', 'raft', 'paxos'] as const

export type Consensus = (typeof consensusEngines)[number]

/** The line of zoo.cfg that selects the engine. */
export function consensusLine(consensus: Consensus = 'zab'): string {
  return `quorate.consensus=${consensus}`
}

/** @throws Error when the value of `--consensus` names no engine */
export function parseConsensus(value: string): Consensus {
  const engine = consensusEngines.find((each) => each === value)
  if (engine === undefined)
    throw new Error(`invalid --consensus ${value}; expected ${consensusEngines.join(', ')}`)
  return engine
}
