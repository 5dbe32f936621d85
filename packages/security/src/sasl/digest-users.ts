/** The DIGEST-MD5 users and credentials in a JAAS section. */
import { ConfigError } from '@quorate/config/problems/config-problem'
import type { JaasSection } from './jaas.ts'

const userPrefix = 'user_'

/**
 * Returns the passwords of the `user_NAME` options by user name. As in Apache ZooKeeper, the class of the module does not matter.
 * @throws ConfigError if there are none
 */
export function digestUsersOf(section: JaasSection): Map<string, string> {
  const users = optionsOf(section)
    .filter(([name]) => name.startsWith(userPrefix))
    .map(([name, password]) => [name.slice(userPrefix.length), password] as const)
  if (users.length > 0) return new Map(users)
  throw incomplete(section, 'defines no users. Add an option user_NAME for each user')
}

/**
 * Returns the `username` and `password` options of a client's JAAS section.
 * @throws ConfigError CONFIG_KEY_MISSING if either is missing
 */
export function digestCredentialsOf(section: JaasSection): Record<'username' | 'password', string> {
  const options = new Map(optionsOf(section))
  const username = options.get('username')
  const password = options.get('password')
  if (username !== undefined && password !== undefined) return { username, password }
  throw incomplete(section, 'needs the options "username" and "password"')
}

function optionsOf(section: JaasSection): [string, string][] {
  return section.modules.flatMap(({ options }) => [...options])
}

function incomplete({ path, line, name }: JaasSection, problem: string): ConfigError {
  return new ConfigError(
    'CONFIG_KEY_MISSING',
    `JAAS file ${path} line ${line}: the section "${name}" ${problem}.`,
  )
}
