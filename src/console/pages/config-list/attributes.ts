import type { ConfigAbout } from '../../../api/configs.ts'

/** What a publication sets besides the content: the format and the details. */
export type Attributes = ConfigAbout & { readonly type: string }
export type AttributeName = keyof Attributes

export interface AttributeChange {
  readonly name: AttributeName
  readonly before: string
  readonly after: string
}

export const NO_DETAILS: ConfigAbout = {
  app: '',
  labels: [],
  description: '',
  use: '',
  effect: '',
  schema: '',
}

const NAMES = ['type', 'description', 'app', 'labels', 'use', 'effect', 'schema'] as const

/** Lists the attributes that differ. An absent attribute counts as empty. */
export function diffAttributes(
  before: SomeAttributes,
  after: SomeAttributes,
): readonly AttributeChange[] {
  return NAMES.map((name) => ({
    name,
    before: textOf(before[name]),
    after: textOf(after[name]),
  })).filter((change) => change.before !== change.after)
}

export type SomeAttributes = { readonly [Name in AttributeName]?: Attributes[Name] | undefined }

function textOf(value: string | readonly string[] = ''): string {
  return typeof value === 'string' ? value : value.join(', ')
}

/** Returns `base` with those details of `other` that are not empty. */
export function fillDetails(base: ConfigAbout, other: SomeAttributes): ConfigAbout {
  return {
    description: other.description || base.description,
    app: other.app || base.app,
    labels: other.labels?.length ? other.labels : base.labels,
    use: other.use || base.use,
    effect: other.effect || base.effect,
    schema: other.schema || base.schema,
  }
}
