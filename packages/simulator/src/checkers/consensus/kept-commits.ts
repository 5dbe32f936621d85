import { OpCode } from '@quorate/protocol/client/op-code'
import type { Observation } from '../../history/observation.ts'
import type { Checker } from '../checker.ts'

/** The name of a link is `link-<its number>-after-<that of the link before it>`. */
const linkPattern = /\/link-(\d+)-after-(\d+)$/

/** A node that `kept-commits` follows. @param previous the number of the writer's last link in that parent, or 0 */
export function linkPath(parent: string, number: number, previous: number): string {
  return `${parent}/link-${number}-after-${previous}`
}

/**
 * The rule for a run in which a majority loses its data, so that there can be two histories. Each history is a chain of nodes, its links,
 * and every link is acknowledged and on the disks before the next fault.
 *
 * 1. A server keeps every link that it has had, until it loses its disk or an operator discards its data.
 * 2. No server has links of both histories.
 */
export class KeptCommits implements Checker {
  readonly name = 'kept-commits'
  readonly reads: Checker['reads'] = ['applied', 'loaded', 'serverEnded']
  readonly #linksByServer = new Map<string, Set<string>>()

  observe(observation: Observation): string | undefined {
    if (observation.type === 'serverEnded' && observation.losesDisk)
      this.#linksByServer.delete(observation.server)
    // A replay ends with the whole tree.
    if (observation.type === 'applied' && !observation.isReplay) {
      const { body } = observation.txn
      const isCreate = body.type === OpCode.create || body.type === OpCode.create2
      return isCreate ? this.#add(observation.server, [body.path]) : undefined
    }
    if (observation.type !== 'loaded') return undefined
    const { server, view, cause } = observation
    const lost = [...(this.#linksByServer.get(server) ?? [])].find((it) => !view.nodes.has(it))
    if (lost !== undefined) return `${server} has given up the committed node ${lost} (${cause})`
    return this.#add(server, [...view.nodes.keys()])
  }

  #add(server: string, paths: readonly string[]): string | undefined {
    const links = this.#linksByServer.get(server) ?? new Set()
    this.#linksByServer.set(server, links)
    for (const path of paths.filter((it) => linkPattern.test(it))) {
      const rival = [...links].find((it) => it !== path && placeOf(it) === placeOf(path))
      if (rival !== undefined) return `${server} has joined two histories: ${rival} and ${path}`
      links.add(path)
    }
    const numbers = new Set([...links].map((it) => linkPattern.exec(it)![1]))
    const loose = [...links].find((it) => !numbers.has(previousOf(it)) && previousOf(it) !== '0')
    return loose && `${server} has ${loose} without the link before it`
  }
}

function previousOf(path: string): string {
  return linkPattern.exec(path)![2]!
}

/** Two links have the same place if they follow the same one. */
function placeOf(path: string): string {
  return path.replace(linkPattern, '/$2')
}
