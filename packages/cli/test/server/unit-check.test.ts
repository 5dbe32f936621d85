import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { it } from 'node:test'
import { checkingUnit } from '../../src/server/unit-check.ts'

const unit = readFileSync(
  new URL('../../../../deploy/systemd/quorate.service', import.meta.url),
  'utf8',
)
const copyWith = (dropIn: string, isRunning = false) =>
  checkingUnit(`${unit}\n# override.conf\n${dropIn}\n`, { report: '/r', isRunning })!

it("the copy checks the last command, and has none of the unit's other effects", () => {
  const copy = copyWith(`[Unit]\nConflicts=effect\n[Service]\r\nUser = zk\nRuntimeDirectory=effect
    ExecStartPre=effect\nExecStopPost=stop \\\n effect\nExecStart=\nExecStart=/opt/quorate server \\\n# why\nmy.cfg`)
  assert.deepEqual(copy.match(/^ExecStart=.*/gm), ['ExecStart=/opt/quorate server --check  my.cfg'])
  assert.match(copy, /^ExecStartPre=.*^StateDirectory=quorate.*^ProtectSystem=strict.*^User=zk$/ms)
  assert.doesNotMatch(copy, /effect|Restart=|notify|WantedBy/)
  assert.doesNotMatch(copyWith('', true), /(?:State|Logs)Directory=/)
})

it('the copy reports RemoveIPC to the check, and leaves no runtime directory', () => {
  assert.doesNotMatch(copyWith(''), /IPC|RuntimeDirectoryPreserve/)
  const copy = copyWith('[Service]\nRemoveIPC=no\nRemoveIPC = true')
  assert.deepEqual(copy.match(/.*IPC.*/g), ['Environment=QUORATE_UNIT_REMOVES_IPC=true'])
})

it('a script that might ignore --check is not run', () => {
  assert.equal(copyWith('[Service]\nExecStart=\nExecStart=/opt/quorate/start.sh'), undefined)
  assert.equal(copyWith('[Service]\nExecStart=sh -c "quorate server | tee log"'), undefined)
})
