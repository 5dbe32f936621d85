import assert from 'node:assert/strict'
import { it } from 'node:test'
import { isInPrivateTmp } from '../src/storage/private-tmp.ts'

const mounts = (unit: string) => `1 0 8:1 / / ro - ext4 /dev/sda1 rw
2 1 0:2 / /tmp rw - tmpfs tmpfs rw
3 2 0:2 /systemd-private-0123-${unit}.service-aBc/tmp /tmp rw - tmpfs tmpfs rw
4 3 0:2 /real /tmp/real\\040one rw - tmpfs tmpfs rw
`

it("only paths in the server's own private /tmp count", () => {
  for (const unit of ['quorate', 'quorate@2', 'check-7-quorate', 'zookeeper'])
    for (const path of ['/tmp', '/tmp/real']) assert.ok(isInPrivateTmp(path, mounts(unit)))
  for (const path of ['/', '/tmpdata', '/var/tmp', '/tmp/real one/data'])
    assert.ok(!isInPrivateTmp(path, mounts('quorate')), path)
  assert.ok(!isInPrivateTmp('/tmp/test', mounts('build-agent')))
})
