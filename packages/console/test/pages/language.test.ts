import assert from 'node:assert/strict'
import { test } from 'node:test'
import { languageOf } from '../../src/pages/tree/value/language.ts'

test('YAML and XML are recognised by their first line that is no comment', () => {
  for (const text of ['a: 1', '# note\n\nshop:\r\n  - 1', '---\nx', '- first'])
    assert.equal(languageOf(text), 'yaml', text)
  for (const text of ['<a/>', '\n <?xml version="1.0"?>', '<!-- note -->'])
    assert.equal(languageOf(text), 'xml', text)
})

test('addresses, properties and sentences are left plain', () => {
  for (const text of ['', 'zk1:2181', 'https://zk1/', 'key=a: b', 'Two words: more', '< 3', '-1'])
    assert.equal(languageOf(text), undefined, text)
})
