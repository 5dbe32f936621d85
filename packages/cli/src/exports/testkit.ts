/** `quorate/testkit`: everything that `@quorate/testkit` exports. */
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export {
  type AdminOption,
  type AnyZooKeeper,
  type ComplianceCase,
  type ComplianceSuite,
  ComplianceViolation,
  consensusCompliance,
  type EngineEnsemble,
  type EngineHost,
  type EngineUnderTest,
  type EnsemblePlan,
  type Expirable,
  type InMemoryServer,
  type IsolateOptions,
  type SecurityOptions,
  type Settings,
  startEnsemble,
  type StartEnsembleOptions,
  startInMemoryServer,
  type StartInMemoryServerOptions,
  startServer,
  type StartServerOptions,
  type StopOptions,
  type StorageOption,
  type TestCertificate,
  type TestClientOptions,
  type TestEnsemble,
  type TestMember,
  type TestServer,
} from '@quorate/testkit'

warnOfUnsupportedNode()
