/**
 * The admin commands that show settings.
 *
 * Compatibility: both are built from the parsed settings, in which secrets are hidden. Apache ZooKeeper returns the raw file and
 * all properties, including passwords. Comments and unknown keys are left out, because they can hold secrets too.
 */
import { configKeys } from '@quorate/config/keys/config-keys'
import type { InspectedServer } from '@quorate/server/four-letter-words/inspected-server'
import type { AdminContext } from '../admin-context.ts'
import type { CommandFields } from './command-json.ts'

export function initialConfiguration({ config, settings }: AdminContext): CommandFields {
  const prefix = `${config.configFile} line `
  const lines = settings
    .filter(({ origin }) => origin?.startsWith(prefix))
    .map(({ name, value, origin }) => ({
      number: Number(origin!.slice(prefix.length)),
      text: `${name}=${value}\n`,
    }))
    .toSorted((a, b) => a.number - b.number)
  return { initial_configuration: lines.map(({ text }) => text).join('') || null }
}

export function systemProperties(
  server: InspectedServer,
  { settings, reloader }: AdminContext,
): CommandFields {
  const properties = [...server.environment()].filter(([name]) =>
    /^(?:os\.|user\.|node\.version$)/.test(name),
  )
  for (const { name, value, origin } of reloader?.state.settings ?? settings) {
    const property = origin === undefined ? undefined : propertyOf(name)
    if (property !== undefined) properties.push([property, value])
  }
  return Object.fromEntries(properties.toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/** The Java system property of a key. As in Apache ZooKeeper, members of a family such as `server.1` get the prefix `zookeeper.`. */
function propertyOf(name: string): string | undefined {
  const key = configKeys.find((one) => one.name === name)
  if (key !== undefined) return key.property
  return name.includes('.') ? `zookeeper.${name}` : undefined
}
