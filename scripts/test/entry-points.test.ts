/** The public entry points stay small, and no other workspace can be published. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as admin from 'quorate/admin'
import * as server from 'quorate/server'
import * as testkit from 'quorate/testkit'
import { type Manifest, manifestOf, packageNames, readText } from '../repository.ts'

test('every workspace is private', () => {
  assert.deepEqual(
    packageNames().filter((name) => manifestOf(name).private !== true),
    [],
  )
})

test('the root package has the entry points of the command package', () => {
  const { exports } = JSON.parse(readText('package.json')) as Manifest
  assert.deepEqual(Object.keys(exports), [
    ...Object.keys(manifestOf('cli').exports),
    './package.json',
  ])
})

test('quorate/server exports only what an embedding program needs', () => {
  assert.deepEqual(Object.keys(server), [
    'ConfigError',
    'ExitCode',
    'ServerError',
    'ServerLog',
    'packageVersion',
    'resolveConfig',
    'startServer',
  ])
})

test('quorate/admin and quorate/testkit export only their start functions', () => {
  assert.deepEqual(Object.keys(admin), ['startAdmin'])
  assert.deepEqual(Object.keys(testkit), ['startEnsemble', 'startInMemoryServer', 'startServer'])
})
