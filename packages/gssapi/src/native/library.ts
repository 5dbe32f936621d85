/** Loads MIT Kerberos through `koffi` and declares the C functions that this package calls (RFC 2744, `gssapi_ext.h`, `krb5.h`). */
import { createRequire } from 'node:module'
import { KerberosError } from '../kerberos-error.ts'

/** A native address, or null. */
export type Pointer = bigint | null

/** A C function that returns a status code. `async` runs it on Node's thread pool; its last argument is a callback. */
export interface NativeFunction {
  (...parameters: unknown[]): number
  async(...parameters: unknown[]): void
}

/** The used part of `koffi`, declared here so that the package compiles without it. */
interface Koffi {
  config(settings: Readonly<Record<string, number>>): unknown
  load(name: string): { func(prototype: string): NativeFunction }
  struct(name: string, members: Readonly<Record<string, string>>): unknown
  readonly decode: (pointer: Pointer, type: string, length: number) => unknown
}

const structs = {
  QuorateBuffer: { length: 'size_t', value: 'void *' },
  QuorateOid: { length: 'uint32_t', elements: 'void *' },
  QuorateOidSet: { count: 'size_t', elements: 'QuorateOid *' },
  QuorateStoreEntry: { key: 'const char *', value: 'const char *' },
  QuorateStore: { count: 'uint32_t', elements: 'QuorateStoreEntry *' },
}

const minor = '_Out_ uint32_t *minor'
const prototypes = {
  importName: `uint32_t gss_import_name(${minor}, QuorateBuffer *text, QuorateOid *type, _Out_ void **name)`,
  displayName: `uint32_t gss_display_name(${minor}, void *name, _Out_ QuorateBuffer *text, void *type)`,
  releaseName: `uint32_t gss_release_name(${minor}, _Inout_ void **name)`,
  acquireCredential: `uint32_t gss_acquire_cred_from(${minor}, void *name, uint32_t seconds, QuorateOidSet *mechanisms, int usage, QuorateStore *store, _Out_ void **credential, void *actualMechanisms, _Out_ uint32_t *actualSeconds)`,
  releaseCredential: `uint32_t gss_release_cred(${minor}, _Inout_ void **credential)`,
  initiate: `uint32_t gss_init_sec_context(${minor}, void *credential, _Inout_ void **context, void *target, QuorateOid *mechanism, uint32_t flags, uint32_t seconds, void *bindings, QuorateBuffer *input, void *actualMechanism, _Out_ QuorateBuffer *output, void *actualFlags, void *actualSeconds)`,
  accept: `uint32_t gss_accept_sec_context(${minor}, _Inout_ void **context, void *credential, QuorateBuffer *input, void *bindings, _Out_ void **source, void *mechanism, _Out_ QuorateBuffer *output, void *flags, void *seconds, void *delegated)`,
  deleteContext: `uint32_t gss_delete_sec_context(${minor}, _Inout_ void **context, void *output)`,
  wrap: `uint32_t gss_wrap(${minor}, void *context, int encrypts, uint32_t quality, QuorateBuffer *input, void *encrypted, _Out_ QuorateBuffer *output)`,
  unwrap: `uint32_t gss_unwrap(${minor}, void *context, QuorateBuffer *input, _Out_ QuorateBuffer *output, void *encrypted, void *quality)`,
  releaseBuffer: `uint32_t gss_release_buffer(${minor}, QuorateBuffer *buffer)`,
  displayStatus: `uint32_t gss_display_status(${minor}, uint32_t status, int type, void *mechanism, _Inout_ uint32_t *position, _Out_ QuorateBuffer *text)`,
  openKrb5: 'int krb5_init_context(_Out_ void **context)',
  closeKrb5: 'void krb5_free_context(void *context)',
  getDefaultRealm: 'int krb5_get_default_realm(void *context, _Out_ void **realm)',
  freeDefaultRealm: 'void krb5_free_default_realm(void *context, void *realm)',
  getHostRealms: 'int krb5_get_host_realm(void *context, const char *host, _Out_ void **realms)',
  freeHostRealms: 'int krb5_free_host_realm(void *context, void *realms)',
  getProfile: 'int krb5_get_profile(void *context, _Out_ void **profile)',
  getInteger:
    'long profile_get_integer(void *profile, const char *section, const char *name, const char *subname, int fallback, _Out_ int *value)',
  releaseProfile: 'void profile_release(void *profile)',
  errorMessage: 'void *error_message(long code)',
}

export type Library = Readonly<Record<keyof typeof prototypes, NativeFunction>> & {
  readonly decode: Koffi['decode']
  /** The C library's `memfd_create`, which only Linux has. */
  readonly createMemoryFile: NativeFunction | undefined
}

const libraryNames =
  process.platform === 'darwin'
    ? ['/opt/homebrew', '/usr/local'].map((root) => `${root}/opt/krb5/lib/libgssapi_krb5.dylib`)
    : ['libgssapi_krb5.so.2']

let loaded: Library | undefined

/** @throws KerberosError `KERBEROS_UNAVAILABLE`, with the command that installs what is missing */
export function loadGssapi(): void {
  library()
}

export function library(): Library {
  loaded ??= bind(requireKoffi(), libraryNames)
  return loaded
}

/** @param from the file to search from. In a CommonJS bundle, `import.meta` is empty. */
export function requireKoffi(from: string = import.meta.url ?? __filename): Koffi {
  try {
    // Unlike `import`, this does not make an application's bundler look for the optional package.
    return createRequire(from)('koffi') as Koffi
  } catch (error) {
    throw new KerberosError(
      'Kerberos needs the optional package koffi, which cannot be loaded. Install it with "npm install koffi"',
      'KERBEROS_UNAVAILABLE',
      error,
    )
  }
}

export function bind(koffi: Koffi, names: readonly string[]): Library {
  try {
    // The default of 128 KiB is small for a call that includes the system's resolver.
    koffi.config({ async_stack_size: 1024 * 1024 })
  } catch {
    // The application has already loaded a library with koffi, and its settings apply.
  }
  const handle = openFirst(koffi, names)
  for (const [name, members] of Object.entries(structs)) koffi.struct(name + suffix, named(members))
  const functions = Object.entries(named(prototypes)).map(([key, text]) => [key, handle.func(text)])
  const createMemoryFile =
    process.platform === 'linux'
      ? handle.func('int memfd_create(const char *name, unsigned int flags)')
      : undefined
  return { ...Object.fromEntries(functions), decode: koffi.decode, createMemoryFile } as Library
}

/** Type names are global in `koffi`, and a process may hold several copies of this package. */
const suffix = Math.random().toString(36).slice(2)

function named(declarations: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(declarations).map(([key, text]) => [
      key,
      text.replaceAll(/Quorate\w+/g, `$&${suffix}`),
    ]),
  )
}

function openFirst(koffi: Koffi, names: readonly string[]): ReturnType<Koffi['load']> {
  let cause: unknown
  for (const name of names) {
    try {
      return koffi.load(name)
    } catch (error) {
      cause = error
    }
  }
  throw new KerberosError(
    `Kerberos needs the MIT Kerberos library (${names.join(' or ')}), which cannot be loaded. Install libgssapi-krb5-2 (Debian, Ubuntu), krb5-libs (Red Hat, Alpine) or krb5 (Homebrew)`,
    'KERBEROS_UNAVAILABLE',
    cause,
  )
}
