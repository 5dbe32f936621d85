/**
 * Selects the codec for a node: one codec for all nodes, or one per path pattern. A call may override it.
 *
 * In a pattern, `*` matches one path component and a final `**` matches all descendants. The most specific pattern wins: at each component,
 * a name beats `*`, and `*` beats `**`.
 */
import { type CodecChoice, type ValueCodec, valueCodecOf, type ValueOf } from './value-codec.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/**
 * Selects a codec by path:
 *
 *     { paths: { '/config/port': schema, '/jobs/**': 'json' }, otherwise: 'bytes' }
 *
 * In a pattern, `*` matches one path component and a final `**` matches all descendants. The most specific pattern wins: at each component,
 * a name beats `*`, and `*` beats `**`.
 */
export interface CodecsByPath {
  /** The codec for each pattern. Patterns are relative to the client's chroot. */
  readonly paths: Readonly<Record<string, CodecChoice>>
  /** The codec for nodes that match no pattern. Default: `'utf8'`. */
  readonly otherwise?: CodecChoice
}

/** The `codec` option of a client: one codec for all nodes, or codecs by path. */
export type ClientCodec = CodecChoice | CodecsByPath

/** The option that selects a codec for one call. */
export interface CodecOption<K extends ClientCodec> {
  /** The codec for this call. Default: the client's codec for the path. */
  readonly codec?: K & CodecChoice
}

/** The type of the value at path `P`. If `P` is not a literal type, this is the union of the types of all codecs that could apply. */
export type ValueAt<C extends ClientCodec, P extends string> = C extends CodecsByPath
  ? ValueByPath<C['paths'], ValueOtherwise<C>, P>
  : C extends CodecChoice
    ? ValueOf<C>
    : never

type ValueByPath<M extends CodecsByPath['paths'], Otherwise, P extends string> =
  IsLiteral<P> extends true
    ? P extends keyof M
      ? ValueOf<M[P]>
      : [Fitting<M, P>] extends [never]
        ? Otherwise
        : ValueOf<M[Fitting<M, P>]>
    : ValueOf<M[Fitting<M, P>]> | Otherwise

type ValueOtherwise<C extends CodecsByPath> = C extends { readonly otherwise: CodecChoice }
  ? ValueOf<C['otherwise']>
  : string

/** Whether `P` is a literal type. With any other string type, `Record<P, unknown>` has no required property, so `{}` extends it. */
type IsLiteral<P extends string> = {} extends Record<P, unknown> ? false : true

/** The patterns that match the path, or that could match it if it is not a literal type. */
type Fitting<M extends CodecsByPath['paths'], P extends string> = {
  [K in keyof M & string]: Fits<K, P> extends true ? K : never
}[keyof M & string]

type Fits<Pattern extends string, P extends string> = string extends P
  ? true
  : Pattern extends '**'
    ? true
    : Pattern extends `${infer First}/${infer Rest}`
      ? P extends `${infer Name}/${infer Below}`
        ? First extends '*' | Name
          ? Fits<Rest, Below>
          : false
        : false
      : P extends `${string}/${string}`
        ? false
        : Pattern extends '*' | P
          ? true
          : false

/** The path of any child of a node. */
export type ChildPath<P extends string> = P extends '/' ? `/${string}` : `${P}/${string}`

/** A node in the trie of patterns. */
interface Step {
  readonly byName: Map<string, Step>
  any: Step | undefined
  /** The codec for the path that ends here. */
  here: ValueCodec<unknown> | undefined
  /** The codec for all descendants. */
  below: ValueCodec<unknown> | undefined
}

/** The codecs of a client. A codec's exception becomes a ZooKeeperError that names the path. */
export class PathCodecs {
  readonly #codecByChoice = new Map<string, ValueCodec<unknown>>()
  readonly #codecBySchema = new WeakMap<object, ValueCodec<unknown>>()
  readonly #defaultCodec: ValueCodec<unknown>
  readonly #root: Step | undefined

  /** @throws ZooKeeperError BadArguments for an invalid codec or pattern */
  constructor(choice: ClientCodec) {
    if (!isByPath(choice)) {
      this.#defaultCodec = this.#codecOf(choice)
      return
    }
    this.#defaultCodec = this.#codecOf(choice.otherwise ?? 'utf8')
    this.#root = emptyStep()
    for (const [pattern, codec] of Object.entries(choice.paths))
      addPattern(this.#root, pattern, this.#codecOf(codec))
  }

  /** @param choice the codec that the call names */
  encode(path: string, value: unknown, choice?: CodecChoice): Uint8Array | null {
    const codec = this.#at(path, choice)
    try {
      return codec.encode(value)
    } catch (cause) {
      throw invalid('encode', path, cause)
    }
  }

  decode(path: string, bytes: Uint8Array | null, choice?: CodecChoice): unknown {
    const codec = this.#at(path, choice)
    try {
      return codec.decode(bytes)
    } catch (cause) {
      throw invalid('decode', path, cause)
    }
  }

  /** @throws ZooKeeperError BadArguments for an invalid codec */
  check(choice: CodecChoice | undefined): void {
    if (choice !== undefined) this.#codecOf(choice)
  }

  #at(path: string, choice: CodecChoice | undefined): ValueCodec<unknown> {
    if (choice !== undefined) return this.#codecOf(choice)
    if (this.#root === undefined) return this.#defaultCodec
    return find(this.#root, componentsOf(path), 0) ?? this.#defaultCodec
  }

  #codecOf(choice: CodecChoice): ValueCodec<unknown> {
    const known =
      typeof choice === 'object' ? this.#codecBySchema.get(choice) : this.#codecByChoice.get(choice)
    if (known !== undefined) return known
    const codec = makeCodec(choice)
    if (typeof choice === 'object') this.#codecBySchema.set(choice, codec)
    else this.#codecByChoice.set(choice, codec)
    return codec
  }
}

function isByPath(choice: ClientCodec): choice is CodecsByPath {
  return typeof choice === 'object' && choice !== null && 'paths' in choice
}

function makeCodec(choice: CodecChoice): ValueCodec<unknown> {
  try {
    return valueCodecOf(choice)
  } catch (cause) {
    throw new ZooKeeperError('BadArguments', { message: `${(cause as Error).message}.`, cause })
  }
}

function emptyStep(): Step {
  return { byName: new Map(), any: undefined, here: undefined, below: undefined }
}

function addPattern(root: Step, pattern: string, codec: ValueCodec<unknown>): void {
  const components = [...componentsOf(pattern)]
  const isBelow = components.at(-1) === '**'
  if (isBelow) components.pop()
  if (!pattern.startsWith('/') || components.some((name) => name === '' || name === '**')) {
    const message = `Invalid path pattern "${pattern}". Use /config/* for children, or /config/** for all descendants.`
    throw new ZooKeeperError('BadArguments', { message })
  }
  let step = root
  for (const component of components) step = stepTo(step, component)
  if (isBelow) step.below = codec
  else step.here = codec
}

function componentsOf(path: string): readonly string[] {
  return path === '/' ? [] : path.slice(1).split('/')
}

function stepTo(from: Step, component: string): Step {
  if (component === '*') return (from.any ??= emptyStep())
  let step = from.byName.get(component)
  if (step === undefined) from.byName.set(component, (step = emptyStep()))
  return step
}

function find(
  step: Step,
  components: readonly string[],
  at: number,
): ValueCodec<unknown> | undefined {
  const component = components[at]
  if (component === undefined) return step.here
  const named = step.byName.get(component)
  return (
    (named === undefined ? undefined : find(named, components, at + 1)) ??
    (step.any === undefined ? undefined : find(step.any, components, at + 1)) ??
    step.below
  )
}

function invalid(verb: 'decode' | 'encode', path: string, cause: unknown): ZooKeeperError {
  const why = cause instanceof Error ? cause.message : String(cause)
  const message = `Cannot ${verb} the value of ${path}: ${why}`
  return new ZooKeeperError('InvalidValue', { path, cause, message })
}
