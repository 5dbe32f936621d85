import assert from 'node:assert/strict'
import { test } from 'node:test'
import { probeNamesIn } from '../generate-probe-names.ts'

test('the probes of all files are listed in order', () => {
  const texts = ["codeProbe('b.waits')", "codeProbe(\n  'a.waits',\n)", 'function codeProbe(name)']
  assert.deepEqual(probeNamesIn(texts), ['a.waits', 'b.waits'])
})

test('a name that is used twice or computed is refused', () => {
  assert.throws(() => probeNamesIn(["codeProbe('a.b')", "codeProbe('a.b')"]), /occurs twice/)
  assert.throws(() => probeNamesIn(["codeProbe(x ? 'a.b' : 'a.c')"]), /needs a literal/)
})
