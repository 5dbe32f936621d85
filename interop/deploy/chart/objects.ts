/** The fields of Kubernetes objects that the tests read. */
export interface KubernetesObject {
  readonly kind: string
  readonly metadata: { readonly name: string }
  /** Of a ConfigMap or a Secret. */
  readonly data?: Readonly<Record<string, string>>
}

export interface StatefulSet extends KubernetesObject {
  readonly spec: {
    readonly replicas: number
    readonly serviceName: string
    readonly template: PodTemplate
  }
}

export interface Pod extends PodTemplate {
  readonly metadata: PodTemplate['metadata'] & {
    readonly name: string
    readonly uid: string
    readonly deletionTimestamp?: string
  }
}

export interface PodTemplate {
  readonly metadata: { readonly labels: Readonly<Record<string, string>> }
  readonly spec: {
    readonly serviceAccountName: string
    readonly automountServiceAccountToken: boolean
    readonly terminationGracePeriodSeconds: number
    readonly containers: readonly [Container]
    readonly volumes: readonly Volume[]
  }
}

export interface Container {
  readonly command: readonly string[]
  readonly args?: readonly string[]
  readonly env: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } }
  }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: string[] } } }
  readonly startupProbe: Probe
  readonly livenessProbe: Probe
  readonly readinessProbe: Probe
}

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string }
}

export interface Volume {
  readonly name: string
  readonly emptyDir?: object
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly configMap?: { readonly name: string }
  readonly secret?: {
    readonly secretName: string
    readonly items: readonly { readonly key: string; readonly path: string }[]
  }
}

export function isStatefulSet(object: KubernetesObject): object is StatefulSet {
  return object.kind === 'StatefulSet'
}
