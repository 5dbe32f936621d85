/** Renders docs/reference/configuration.md from the server's table of keys. */
import type { ConfigArea, ConfigKey } from '@quorate/config/keys/config-key'
import { configKeys } from '@quorate/config/keys/config-keys'
import { describeKind } from '@quorate/config/values/config-value'

const titles: Readonly<Record<ConfigArea, string>> = {
  basic: 'Basics',
  storage: 'Storage',
  requests: 'Requests and connections',
  quorum: 'Quorum',
  security: 'Authentication and TLS',
  operation: 'Operation',
}

const int32Max = 2_147_483_647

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
    'Quorate accepts these keys so that an existing `zoo.cfg` can be used unchanged. A value other than the default is logged at info level (*note*) or as a warning (*warn*). On a standalone server, keys that apply to ensembles never cause a warning.',
    '',
    '| keys and their defaults | other values | reason |',
    '|---|---|---|',
    ...Array.from(
      Map.groupBy(inert, ({ whenInert, reason }) => `${whenInert} | ${cell(reason ?? '')}`),
      ([rest, keys]) =>
        `| ${keys.map((key) => `\`${key.name}${key.default ? `=${key.default}` : ''}\``).join(', ')} | ${rest} |`,
    ),
  ].join('\n')
}

function section(title: string, keys: readonly ConfigKey[]): readonly string[] {
  const twins = new Set(keys.map(peerTwinOf))
  const rows = keys.filter((key) => !twins.has(key))
  const [general, ofEnsembles] = [false, true].map((is) =>
    rows.filter((key) => key.isOfEnsembles === is),
  )
  return [
    `## ${title}`,
    '',
    ...table(general!),
    ...(ofEnsembles!.length > 0
      ? ['These keys apply only to ensembles:', '', ...table(ofEnsembles!)]
      : []),
  ]
}

/** Keys with the same description share a row. */
function table(keys: readonly ConfigKey[]): readonly string[] {
  const rows = Array.from(
    Map.groupBy(keys, descriptionOf),
    ([cells, alike]) => `| ${alike.flatMap(withPeerTwin).map(nameOf).join(', ')} | ${cells} |`,
  )
  return ['| key | default | allowed | meaning |', '|---|---|---|---|', ...rows, '']
}

function nameOf({ name, property }: ConfigKey): string {
  return `\`${name}\`${property === undefined ? '†' : ''}`
}

function withPeerTwin(key: ConfigKey): readonly ConfigKey[] {
  return [key, peerTwinOf(key)].filter((each) => each !== undefined)
}

function descriptionOf(key: ConfigKey): string {
  const keys = withPeerTwin(key)
  const defaults = [...new Set(keys.map(defaultOf))].join('; for peers, ')
  const doc = keys.length === 1 ? key.doc : key.doc.replace('clients', 'clients or peers')
  const notes = keys.map(propertyNote).join('') + (key.isReloadable ? ' **Reloadable.**' : '')
  return `${defaults} | ${cell(allowedOf(key))} | ${cell(doc + notes)}`
}

/** The `ssl.quorum.*` key that means for peers what this key means for clients. */
function peerTwinOf(key: ConfigKey): ConfigKey | undefined {
  const name = key.name.replace('ssl.', 'ssl.quorum.')
  return name === key.name ? undefined : configKeys.find((each) => each.name === name)
}

/** The page explains these short forms once. */
function allowedOf({ kind }: ConfigKey): string {
  if (kind.type === 'switch' || kind.type === 'interval') return kind.type
  if (kind.type !== 'integer') return describeKind(kind).replace('one of ', '')
  const least = kind.min === -int32Max ? 'integer' : `from ${kind.min}`
  const unit = kind.unit && ` (${kind.unit})`
  return (kind.max === int32Max ? least : `${kind.min} to ${kind.max}`) + unit
}

function defaultOf(key: ConfigKey): string {
  return key.default === undefined || key.default === '' ? '–' : `\`${cell(key.default)}\``
}

/** Only where the page's rule does not give the property. */
function propertyNote({ name, property }: ConfigKey): string {
  const usual = /^(?:quorate|java|jute|readonlymode|znode)\./.test(name)
    ? name
    : `zookeeper.${name}`
  if (property === undefined || property === usual) return ''
  return ` System property: \`${property}\`.`
}

function cell(text: string): string {
  return text.replaceAll('|', String.raw`\|`)
}
