/** The configuration's location, type and schema, shared by the programs of this example. */

/** The address of the server. */
export const connectString: string = process.env['QUORATE_CONNECT'] ?? 'localhost:2181'

export const configPath = '/config'

export interface Settings {
  readonly color: string
  readonly size: number
}

/** Any object with a `parse` method works, such as a zod schema. */
export const schema = {
  parse(value: unknown): Settings {
    const { color, size } = (value ?? {}) as { readonly color?: unknown; readonly size?: unknown }
    if (typeof color !== 'string') throw new TypeError('color must be a string')
    if (typeof size !== 'number' || size < 1) throw new TypeError('size must be 1 or more')
    return { color, size }
  },
}

/** The settings to use while the node does not exist. */
export const defaults: Settings = { color: 'grey', size: 1 }
