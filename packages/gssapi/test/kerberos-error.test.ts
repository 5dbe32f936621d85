import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KerberosError } from '../src/kerberos-error.ts'

test('an error from another copy of the class is an instance of it, but not of a subclass', async () => {
  const copy = await import(`${import.meta.resolve('../src/kerberos-error.ts')}?copy`)
  class Subclass extends KerberosError {}
  assert.notEqual(copy.KerberosError, KerberosError)
  assert.ok(new copy.KerberosError('failed') instanceof KerberosError)
  assert.ok(!(new copy.KerberosError('failed') instanceof Subclass))
  assert.ok(!(new Error('failed') instanceof KerberosError))
})
