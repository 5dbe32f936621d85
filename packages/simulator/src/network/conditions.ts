/** The network's current behaviour, which faults change and connections read. Times are virtual microseconds. */
export interface NetworkConditions {
  latencyLeastUs: number
  latencyMostUs: number
  /** The chance that a message arrives in several parts. */
  splitChance: number
  /** Set while latencies are surging. */
  isSlow: boolean
  /** How long a server waits for a peer to answer a connection request. */
  dialTimeoutUs: number
}

export const calmConditions: Readonly<NetworkConditions> = {
  latencyLeastUs: 100,
  latencyMostUs: 2_000,
  splitChance: 0.1,
  isSlow: false,
  dialTimeoutUs: 1_000_000,
}
