/** Renders docs/reference/configuration.md from the server's table of keys. */
import { type ConfigArea, type ConfigKey, configKeys, describeKind } from '@quorate/server'

const titles: Readonly<Record<ConfigArea, string>> = {
  basic: 'Basics',
  storage: 'Storage',
  requests: 'Requests and connections',
  quorum: 'Quorum',
  security: 'Authentication and TLS',
  operation: 'Operation',
}

export function renderConfiguration(): string {
  const active = configKeys.filter(({ acts }) => acts)
  const inert = configKeys.filter(({ acts }) => !acts)
  const areas = Object.entries(titles) as [ConfigArea, string][]
  return [
    ...areas.flatMap(([area, title]) =>
      section(
        title,
        active.filter((key) => key.area === area),
      ),
    ),
    '## Keys without effect',
    '',
    'Quorate accepts these keys so that an existing `zoo.cfg` can be used unchanged. A value other than the default is logged at info level (*note*) or as a warning (*warn*). On a standalone server, keys that apply to ensembles are only noted.',
    '',
    '| key | default | other values | reason |',
    '|---|---|---|---|',
    ...inert.map(
      (key) =>
        `| \`${key.name}\` | ${defaultOf(key)} | ${key.whenInert} | ${cell(key.reason ?? '')} |`,
    ),
  ].join('\n')
}

function section(title: string, keys: readonly ConfigKey[]): readonly string[] {
  if (keys.length === 0) return []
  return [
    `## ${title}`,
    '',
    '| key | default | allowed | meaning |',
    '|---|---|---|---|',
    ...keys.map(
      (key) =>
        `| \`${key.name}\` | ${defaultOf(key)} | ${cell(describeKind(key.kind))} | ${cell(key.doc + ensembleNote(key) + propertyNote(key))} |`,
    ),
    '',
  ]
}

function defaultOf(key: ConfigKey): string {
  return key.default === undefined || key.default === '' ? '–' : `\`${cell(key.default)}\``
}

/** A standalone server writes an info line for such a key. */
function ensembleNote({ isOfEnsembles }: ConfigKey): string {
  return isOfEnsembles ? ' Ensembles only.' : ''
}

/** Only where the rule (`zookeeper.` and the key) does not give the property. */
function propertyNote({ name, property }: ConfigKey): string {
  if (property === `zookeeper.${name}`) return ''
  return property === undefined ? ' No system property.' : ` System property: \`${property}\`.`
}

function cell(text: string): string {
  return text.replaceAll('|', String.raw`\|`)
}
