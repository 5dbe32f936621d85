/** Translates the Containerfile's last stages into the `config` of an OCI image, so that the file is the only place for those settings. */
import { readText } from '../repository.ts'
import { fail } from './build-tools.ts'

export const imageTargets = ['quorate', 'bitnami', 'confluent'] as const

export function imageTag(version: string, target: (typeof imageTargets)[number]): string {
  return target === 'quorate' ? version : `${version}-${target}`
}

export interface ImageConfig {
  readonly User: string
  readonly Env: readonly string[]
  readonly Volumes: Readonly<Record<string, object>>
  readonly Entrypoint: readonly string[]
  readonly Cmd: readonly string[]
  /** Docker's extension. Its durations are in nanoseconds. */
  readonly Healthcheck: { readonly Test: readonly string[] }
}

const listIn = (text: string): string[] => JSON.parse(text.slice(text.indexOf('['))) as string[]
const setOf = (keys: string[]): object => Object.fromEntries(keys.map((key) => [key, {}]))
const nanoseconds = (text: string, flag: string): number =>
  Number(new RegExp(`--${flag}=(\\d+)s`).exec(text)![1]) * 1e9

// prettier-ignore
const changeByInstruction: Readonly<Record<string, (text: string, base: Partial<ImageConfig>) => object>> = {
  FROM: (text) => (text.startsWith('scratch ') ? {} : imageConfig(text.split(' ')[0]!)),
  LABEL: (text) => ({ Labels: Object.fromEntries(Array.from(text.matchAll(/(\S+)="(.*?)"/g), ([, key, value]) => [key!, value])) }),
  ENV: (text, { Env = [] }) => ({ Env: [...Env, ...text.split(/\s+/)] }),
  USER: (User) => ({ User }),
  VOLUME: (text, { Volumes }) => ({ Volumes: { ...Volumes, ...setOf(listIn(text)) } }),
  EXPOSE: (text) => ({ ExposedPorts: setOf(text.split(' ').map((port) => `${port}/tcp`)) }),
  ENTRYPOINT: (text) => ({ Entrypoint: listIn(text) }),
  CMD: (text) => ({ Cmd: listIn(text) }),
  HEALTHCHECK: (text) => {
    const [Interval, Timeout, StartPeriod] = ['interval', 'timeout', 'start-period'].map((flag) => nanoseconds(text, flag))
    return { Healthcheck: { Test: ['CMD', ...listIn(text)], Interval, Timeout, StartPeriod } }
  },
}

export function imageConfig(target: string): ImageConfig {
  const stages = readText('deploy/image/Containerfile')
    .replaceAll('\\\n', '')
    .split(/^(?=FROM )/m)
  const stage = stages.find((it) => it.includes(` AS ${target}\n`))!
  const config = {}
  for (const [line, name, text] of stage.matchAll(/^(\w+) (.*)/gm)) {
    if (line === 'COPY --from=build /rootfs /') continue
    const change =
      changeByInstruction[name!] ??
      fail('DIST_IMAGE_UNSUPPORTED', `Add the Containerfile's "${line}" to image-config.ts.`)
    Object.assign(config, change(text!, config))
  }
  return config as ImageConfig
}
