/** `quorate apply` against Apache ZooKeeper, which lacks checks of Stats, batched reads and the outcomes of lost writes. */
import { after, describe } from 'node:test'
import { apache } from '../../harness/apache-server.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { applyCases } from '../../packages/cli/test/apply/apply-cases.ts'

const ensemble = await Ensemble.start({ voters: [apache] })
after(() => ensemble[Symbol.asyncDispose]())

describe('on Apache ZooKeeper', () => applyCases(() => ensemble.member(1).address))
