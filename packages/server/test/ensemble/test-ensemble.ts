/** For interop/bucket/rivals.test.ts. Other tests import from the harness. */
export { startEnsemble } from '../../../../harness/in-process-ensemble.ts'
