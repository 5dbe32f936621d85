import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { keepPassword } from '../../src/ensemble/ensemble-admin.ts'
import { scratchFolder } from '../scratch-folder.ts'

it("the administrator's password is the first line of its file, however it was saved", () => {
  const file = join(scratchFolder(), 'password')
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, '\ufeffwalnut \r\n# changed in May\r\n', encoding)
    assert.equal(keepPassword(file), 'walnut')
  }
})
