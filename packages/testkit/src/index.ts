/**
 * ZooKeeper servers and ensembles that run inside a test process, with fault injection.
 * @module quorate/testkit
 */
export { startServer, type StartServerOptions, type TestServer } from './server/test-server.ts'
export {
  startEnsemble,
  type StartEnsembleOptions,
  type TestEnsemble,
} from './ensemble/test-ensemble.ts'
export type { TestMember } from './ensemble/test-member.ts'
export {
  type InMemoryServer,
  startInMemoryServer,
  type StartInMemoryServerOptions,
} from './in-memory/in-memory-server.ts'
export type { StopOptions } from './server/hosted-server.ts'
export type { AdminOption, Settings, StorageOption } from './server/server-settings.ts'
export type { SecurityOptions, TestCertificate } from './server/test-security.ts'
export type { Expirable } from './client/end-session.ts'
export type { AnyZooKeeper, IsolateOptions, TestClientOptions } from './client/test-clients.ts'
