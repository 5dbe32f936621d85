/** Reads and changes the registry through a superuser's client. Every change is a compare-and-set of one znode. */
import { readAcl, type ZooKeeper } from '@quorate/client/core'
import { lenientText } from '@quorate/client/codecs/value-codec'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import { ClusterError } from '../cluster-error.ts'
import { clusterPath, formatRegistry, parseRegistry, registryPath } from './registry-format.ts'
import { emptyRegistry, type RegistryState } from './registry-state.ts'

/** The parser reports a damaged registry. */
const asText = { codec: lenientText }

export class Registry {
  readonly #client: ZooKeeper

  constructor(client: ZooKeeper) {
    this.#client = client
  }

  /** The state as of this call or later, or undefined if the registry has not been created. */
  async read(): Promise<RegistryState | undefined> {
    await this.#client.sync('/zookeeper')
    const text = await unless(this.#client.get(registryPath, asText), 'NoNode')
    return text === undefined ? undefined : parseRegistry(text)
  }

  /** Creates the registry unless it exists. An existing registry keeps its registry ID. */
  async ensure(clusterId: string): Promise<RegistryState> {
    const existing = await this.read()
    if (existing !== undefined) return existing
    const state = emptyRegistry(clusterId)
    const creation = this.#client.transaction()
    if (!(await this.#client.exists(clusterPath)))
      creation.create(clusterPath, '', { acl: readAcl })
    creation.create(registryPath, formatRegistry(state), { acl: readAcl })
    try {
      await creation.commit()
      return state
    } catch (error) {
      const created = await this.read()
      if (created === undefined) throw error
      return created
    }
  }

  /**
   * Applies `change`, again after each concurrent write. Nothing is written if it returns its argument.
   * @throws ClusterError REGISTRY_MISSING, REGISTRY_UNREADABLE, or what `change` throws
   */
  async update(change: (state: RegistryState) => RegistryState): Promise<RegistryState> {
    const changeText = (text: string): string | undefined => {
      const before = parseRegistry(text)
      const after = change(before)
      return after === before ? undefined : formatRegistry(after)
    }
    await this.#client.sync('/zookeeper')
    try {
      const { value } = await this.#client.update(registryPath, changeText, asText)
      return parseRegistry(value)
    } catch (error) {
      if (!hasCode(error, 'NoNode')) throw error
      throw new ClusterError(
        'REGISTRY_MISSING',
        `${registryPath} does not exist yet. Try again when the leader has created it.`,
      )
    }
  }
}
