/** The versions of the access rules that each server has had. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { accessPath, type AccessRules } from '@quorate/replica/access/access-rules'
import { textOf } from '../../client/operation-codec.ts'
import type { Observation } from '../../history/observation.ts'
import { rulesIn } from './access-model.ts'

export interface RuleVersions {
  /** The versions that the server's trees have had, in order. Undefined stands for no rules. */
  readonly versions: (AccessRules | undefined)[]
  /** A gateway keeps the version with this index until its server's new tree is served. */
  keptIndex: number | undefined
}

export class ServerRules {
  readonly #servers = new Map<string, RuleVersions>()

  follow(observation: Observation): undefined {
    const { type } = observation
    if (type === 'termStarted') this.of(observation.server).keptIndex = undefined
    else if (type === 'loaded' || type === 'recovered') {
      const server = this.of(observation.server)
      if (type === 'loaded' && observation.cause !== 'recovered')
        server.keptIndex = indexInUse(server)
      server.versions.push(rulesIn(observation.view.accessRules))
    } else if (type === 'applied' && !observation.isReplay) {
      const { body } = observation.txn
      if (body.type === OpCode.setData && body.path === accessPath)
        this.of(observation.server).versions.push(rulesIn(textOf(body.data)))
    }
  }

  of(name: string): RuleVersions {
    if (!this.#servers.has(name)) this.#servers.set(name, { versions: [], keptIndex: undefined })
    return this.#servers.get(name)!
  }
}

export function indexInUse({ versions, keptIndex }: RuleVersions): number {
  return keptIndex ?? versions.length - 1
}
