/**
 * The system properties that zkCli.sh passes to its JVM: CLIENT_JVMFLAGS, then JVMFLAGS, where the last value wins. `jute.maxbuffer` needs
 * no handling, because the shell accepts any size that the server does. Security settings that the shell cannot apply are reported.
 */

export async function jvmFlagWarnings(environment: NodeJS.ProcessEnv): Promise<readonly string[]> {
  const variables = ['CLIENT_JVMFLAGS', 'JVMFLAGS'].filter((name) => environment[name])
  if (variables.length === 0) return []
  const { parseJvmFlags } = await import('@quorate/server')
  const properties = variables.flatMap((name) => parseJvmFlags(environment[name]!, name))
  const last = (wanted: string) => properties.findLast(({ name }) => name === wanted)
  const warnings: string[] = []
  const secure = last('zookeeper.client.secure')
  if (secure?.value.toLowerCase() === 'true')
    warnings.push(
      `Warning: ${secure.name} in ${secure.origin} is ignored. The shell does not support TLS, so its connection is not encrypted.`,
    )
  const jaas = last('java.security.auth.login.config')
  if (jaas !== undefined && last('zookeeper.sasl.client')?.value.toLowerCase() !== 'false')
    warnings.push(
      `Warning: ${jaas.name} in ${jaas.origin} is ignored. The shell does not support SASL. Use addauth to authenticate.`,
    )
  return warnings
}
