/** Lets a command-line client use the Kerberos properties of ZooKeeper's Java client. It loads the Kerberos code on demand. */
import type { KerberosConfig } from '@quorate/config/security/kerberos-config'
import { unlessThrown } from '@quorate/protocol/platform/if-readable'

/** Sets `KRB5_CONFIG` in `environment`. If the Kerberos library is missing, the login reports that. */
export async function applyKerberosSettings(
  settings: Pick<KerberosConfig, 'configFile' | 'realm' | 'kdc'>,
  environment: NodeJS.ProcessEnv,
): Promise<void> {
  const { KerberosError } = await import('@quorate/gssapi/kerberos-error')
  const { applyJavaSettings } = await import('@quorate/gssapi/java-settings')
  unlessThrown(() => applyJavaSettings(settings, environment), KerberosError)
}
