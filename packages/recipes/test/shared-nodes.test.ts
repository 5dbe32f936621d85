import { before, describe, it } from 'node:test'
import { logInAll, sharedNodeCases, type Users } from './support/shared-node-cases.ts'
import { server, useServer } from './support/shared-server.ts'

describe('a node with several users', () => {
  let users: Users
  useServer()
  before(async () => {
    users = await logInAll(() => server.client())
  })

  for (const [i, [name, run]] of Object.entries(sharedNodeCases).entries())
    it(name, { timeout: 30_000 }, () => run({ ...users, path: `/n${i}`, copiesAcls: true }))
})
