/** This server's copy of the registry. Reading it needs no session, and it is parsed only when it has changed. */
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { ClusterError } from '../cluster-error.ts'
import { parseRegistry, registryPath } from '../registry/registry-format.ts'
import type { RegistryState } from '../registry/registry-state.ts'
import type { AgentPorts } from './agent-ports.ts'

export class LocalRegistry {
  readonly #ports: AgentPorts
  #last: { readonly bytes: Uint8Array; readonly value: RegistryState | ClusterError } | undefined

  constructor(ports: AgentPorts) {
    this.#ports = ports
  }

  /** @returns undefined if the registry does not exist, and the error if it is unreadable */
  read(): RegistryState | ClusterError | undefined {
    const bytes = this.#ports.readLocal(registryPath)
    if (bytes === undefined) return undefined
    if (this.#last === undefined || !spanEquals(this.#last.bytes, bytes, 0, bytes.length)) {
      this.#last = { bytes: Uint8Array.from(bytes), value: parsed(bytes) }
    }
    return this.#last.value
  }
}

function parsed(bytes: Uint8Array): RegistryState | ClusterError {
  try {
    return parseRegistry(utf8Decode(bytes))
  } catch (error) {
    if (error instanceof ClusterError) return error
    throw error
  }
}
