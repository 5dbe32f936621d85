/** The factory: the only code that knows the engines' classes. */
import type { Engine, EngineName } from './engine/engine.ts'
import { EngineError } from './engine/engine-error.ts'
import type { EngineOptions } from './engine/engine-options.ts'
import type { EnginePorts, StandalonePorts } from './engine/engine-ports.ts'
import { checkDataEngine } from './engine/hard-state.ts'
import { createPaxos } from './paxos/paxos.ts'
import { createRaft } from './raft/raft.ts'
import { StandaloneMember } from './standalone/standalone-member.ts'
import { ZabMember } from './zab/zab-member.ts'

/** Creates the standalone engine over a ledger that has been loaded. */
export function createEngine(name: 'standalone', ports: StandalonePorts): Engine
/**
 * Creates an engine over a ledger that has been loaded. It does nothing until it is started.
 * @throws EngineError DATA_ENGINE_MISMATCH, ENGINE_UNSUPPORTED
 */
export function createEngine(name: EngineName, options: EngineOptions, ports: EnginePorts): Engine
export function createEngine(
  ...parameters: ['standalone', StandalonePorts] | [EngineName, EngineOptions, EnginePorts]
): Engine {
  if (parameters.length === 2) return new StandaloneMember(parameters[1])
  const [name, options, ports] = parameters
  checkDataEngine(name, ports.hardState.hardState, ports.log.lastZxid > 0)
  switch (name) {
    case 'standalone':
      return new StandaloneMember(ports)
    case 'zab':
      return new ZabMember(options, ports)
    case 'raft':
      return createRaft(options, ports)
    case 'paxos':
      return createPaxos(options, ports)
    default:
      throw new EngineError(
        'ENGINE_UNSUPPORTED',
        `there is no consensus engine named ${String(name)}`,
      )
  }
}
