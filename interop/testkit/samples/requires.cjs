const { ZooKeeper } = require('@quorate/client/core')
const { startServer } = require('@quorate/testkit')

test('a CommonJS test has a server as well', async () => {
  // The library that issues certificates is an ES module, which Jest loads only with this flag.
  const tls = process.execArgv.includes('--experimental-vm-modules')
  await using server = await startServer({ tls, admin: true })
  const zk = await server.client()
  await zk.create('/greeting', 'hello')
  expect(await zk.get('/greeting')).toBe('hello')
  expect(zk).toBeInstanceOf(ZooKeeper)
  expect((await fetch(`${server.adminUrl}/v1/openapi.json`)).status).toBeLessThan(500)
})
