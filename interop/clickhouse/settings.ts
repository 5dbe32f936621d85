/** The configuration file of ClickHouse. */

/** The elements of an XML configuration, by name. */
export interface Settings {
  readonly [name: string]: Settings | string | number
}

export function xml(settings: Settings): string {
  return Object.entries(settings)
    .map(([name, value]) => `<${name}>${typeof value === 'object' ? xml(value) : value}</${name}>`)
    .join('')
}
