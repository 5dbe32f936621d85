/** What an application does with the client and the recipes, however it has loaded them. */
const assert = require('node:assert/strict')

module.exports = async ({ ZooKeeper, ZooKeeperError }, { Mutex }, servers) => {
  const zk = new ZooKeeper(servers, { codec: 'bytes' })
  try {
    const path = await zk.create('/grüße-', Buffer.from('hello'), { sequential: true })
    const changed = new Promise((resolve) => zk.on('change', resolve))
    assert.equal(Buffer.from(await zk.get(path, { watch: true })).toString(), 'hello')
    await new Mutex(zk, `${path}/lock`).run((lock) => lock.guarded.set(path, Uint8Array.of(1)))
    assert.equal((await changed).path, path)
    await assert.rejects(zk.get('/missing'), ZooKeeperError)
    assert.deepEqual([ZooKeeper.name, ZooKeeperError.name], ['ZooKeeper', 'ZooKeeperError'])
  } finally {
    await zk.close()
  }
}
