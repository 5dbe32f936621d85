import assert from 'node:assert/strict'
import os from 'node:os'
import { it } from 'node:test'
import { environmentLines } from '../../src/monitoring/environment.ts'
import { exposeMocks } from '../server-fixture.ts'

it('reports the environment of a user without a name', (context) => {
  context.mock.method(os, 'userInfo', () => {
    throw new Error('uv_os_get_passwd returned ENOENT (no such file or directory)')
  })
  exposeMocks(context)
  const lines = new Map(environmentLines('1'))
  assert.equal(lines.get('user.name'), '?')
  assert.equal(lines.get('user.home'), '?')
  assert.equal(lines.get('zookeeper.version'), '1')
})

it('reports the environment after the working directory was removed', (context) => {
  context.mock.method(process, 'cwd', () => {
    throw new Error('ENOENT: process.cwd failed')
  })
  assert.equal(new Map(environmentLines('1')).get('user.dir'), '?')
})

it('reports the environment when no descriptor is left to read the memory usage', (context) => {
  context.mock.method(process, 'memoryUsage', () => {
    throw new Error('EMFILE: too many open files, uv_resident_set_memory')
  })
  assert.equal(new Map(environmentLines('1')).get('node.memory.rss'), '?')
})
