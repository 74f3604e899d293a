// The fields of a Kubernetes pod that the run reads, and the environment that a kubelet derives from them.

export interface Pod {
  readonly metadata: {
    readonly name: string
    readonly namespace: string
    readonly uid: string
    readonly labels: Readonly<Record<string, string>>
    readonly deletionTimestamp?: string
  }
  readonly spec: {
    readonly nodeName?: string
    readonly containers: readonly [Container]
    readonly volumes: readonly {
      readonly name: string
      readonly emptyDir?: object
      readonly persistentVolumeClaim?: { readonly claimName: string }
    }[]
  }
  readonly status: {
    readonly podIP?: string
    readonly conditions?: readonly { readonly reason?: string; readonly message?: string }[]
  }
}

export interface Container {
  readonly args: readonly string[]
  readonly env: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } }
  }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
  readonly startupProbe: Probe
  readonly readinessProbe: Probe
  readonly livenessProbe: Probe
}

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string }
  readonly periodSeconds: number
  readonly failureThreshold: number
}

type Identity = Pick<Pod['metadata'], 'name' | 'namespace' | 'labels'>

/** Resolves the downward API, and `$(NAME)` for variables that are defined earlier. Other references stay as they are. */
export function environmentOf({ env }: Container, pod: Identity): Record<string, string> {
  const variables: Record<string, string> = {}
  for (const { name, value = '', valueFrom } of env)
    variables[name] =
      valueFrom === undefined
        ? value.replaceAll(/\$\((\w+)\)/g, (reference, other: string) => variables[other] ?? reference)
        : fieldOf(pod, valueFrom.fieldRef.fieldPath)
  return variables
}

function fieldOf({ name, namespace, labels }: Identity, fieldPath: string): string {
  if (fieldPath === 'metadata.name') return name
  if (fieldPath === 'metadata.namespace') return namespace
  const label = /^metadata\.labels\['(.+)'\]$/.exec(fieldPath)?.[1]
  if (label === undefined) throw new Error(`the field ${fieldPath} is not imitated`)
  return labels[label] ?? ''
}
