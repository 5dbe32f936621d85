/** What the parts of the storage benchmark share. */
import type { Reporter } from '../runner/record.ts'
import type { WarmPlan } from '../runner/warm-comparison.ts'
import { type JavaOptions, quorate, type System, type SystemOptions } from '../servers/systems.ts'

/** The options, which bench/README.md describes. */
export interface Plan extends JavaOptions, WarmPlan {
  readonly nodes: readonly number[]
  readonly cacheMb: number
  readonly limitMb: number
  readonly treeMb: number
  readonly valueBytes: number
  readonly keys: number
  readonly scratch: string
  readonly etcd: string
}

export type Part = (plan: Plan, reporter: Reporter) => Promise<void>

export const inMemory: System = quorate('In memory')

export function onRocksDb(cacheMb: number, options?: SystemOptions): System {
  const settings = ['quorate.storage=rocksdb', `quorate.storage.cacheMb=${cacheMb}`]
  return quorate('RocksDB', { ...options, settings })
}
