import assert from 'node:assert/strict'
import { test } from 'node:test'
import { undoReachOf } from '../../src/monitoring/undo-reach.ts'

test('a member without the busy group does not hide its short reach', () => {
  assert.equal(undoReachOf([{ 0: 10, 1: 90 }, { 0: 95, 1: 80 }, { 0: 10 }, undefined]), 80)
})
