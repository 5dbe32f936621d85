import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ApacheMembers } from '../../src/zab/apache-members.ts'
import { RoleFixture } from './role-fixture.ts'

const apache = {}
const quorate = { capabilities: 0 }

/** Server 1 of three. */
function membersOf(peersWithData: readonly number[] = []): ApacheMembers {
  const { ledger, memberships } = new RoleFixture().ports
  return new ApacheMembers(1, { ledger: { ...ledger, peersWithData }, memberships })
}

test('a member runs the program that has sent its latest notification', () => {
  const members = membersOf()
  const notifications = [
    [2, quorate],
    [3, apache],
    [3, quorate],
    [2, apache],
  ] as const
  const presences = notifications.map(([serverId, notification]) => {
    members.heard(serverId, notification)
    return members.presence
  })
  assert.deepEqual(presences, ['unknown', 'some', 'none', 'some'])
})

test('a voter that has announced its data before a restart is a Quorate server until it says otherwise', () => {
  const members = membersOf([2, 3])
  assert.equal(members.presence, 'none')
  members.heard(3, apache)
  assert.equal(members.presence, 'some')
})

test('an Apache server outside the membership does not count', () => {
  const members = membersOf([2, 3])
  members.heard(9, apache)
  assert.equal(members.presence, 'none')
})
