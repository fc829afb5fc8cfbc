import type { PermissionJson } from '../../../api/administration.ts'
import { namespaceLabel } from '../../api/me.ts'
import { defineTexts } from '../../i18n.ts'

/**
 * The parts of a permission's resource pattern, such as `prod:*:config/app.yaml`. Any part can be
 * the wildcard `*`.
 */
interface ResourcePattern {
  readonly namespace: string
  readonly group: string
  readonly subject: 'naming' | 'config' | '*'
  readonly name: string
}

const VERBS: Readonly<Record<'en' | 'zh', Readonly<Record<string, string>>>> = {
  en: { r: 'Read', w: 'Write', rw: 'Read and write' },
  zh: { r: '读取', w: '写入', rw: '读写' },
}

const permissionTexts = defineTexts(
  {
    label: (
      action: PermissionJson['action'],
      { namespace, group, subject, name }: ResourcePattern,
    ) =>
      `${VERBS.en[action]} ${englishTarget(subject, name)}` +
      `${group === '*' ? '' : ` in group ${group}`} ` +
      (namespace === '*' ? 'in all namespaces' : `in ${namespace}`),
    records: (action: PermissionJson['action'], names: string) =>
      `${VERBS.en[action]} the DNS records of ${names === '*' ? 'all names' : names}`,
    except: (namespaces: readonly string[]) => ` except ${namespaces.join(', ')}`,
  },
  {
    label: (action, { namespace, group, subject, name }) =>
      `${VERBS.zh[action]}${namespace === '*' ? '所有命名空间' : ` ${namespace} `}中` +
      `${group === '*' ? '' : `分组 ${group} `}的${chineseTarget(subject, name)}`,
    records: (action, names) =>
      `${VERBS.zh[action]}${names === '*' ? '所有名称' : ` ${names} `}的 DNS 记录`,
    except: (namespaces) => `（${namespaces.join('、')} 除外）`,
  },
)

function englishTarget(subject: ResourcePattern['subject'], name: string): string {
  if (subject === '*')
    return name === '*' ? 'all services and configs' : `services and configs matching ${name}`
  const [singular, many] = subject === 'naming' ? ['service', 'services'] : ['config', 'configs']
  if (name === '*') return `all ${many}`
  return name.includes('*') ? `${many} matching ${name}` : `the ${singular} ${name}`
}

function chineseTarget(subject: ResourcePattern['subject'], name: string): string {
  const noun = { naming: '服务', config: '配置', '*': '服务和配置' }[subject]
  return name === '*' ? `所有${noun}` : `${noun} ${name}`
}

/** Writes a role such as `reader@ID` with the name of its namespace. */
export function roleLabel(role: string): string {
  return role.replace(/^((?:reader|client|writer)@)(.+)$/, (_, kind: string, id: string) => {
    return kind + namespaceLabel(id)
  })
}

/** Describes a permission in words, such as `Read all configs in prod`. */
export function permissionLabel({ resource, action, except }: PermissionJson): string {
  const [, names] = /^record\/(.+)$/.exec(resource) ?? []
  if (names !== undefined) return permissionTexts().records(action, names)
  const pattern = parseResource(resource)
  if (pattern === undefined) return `${resource} ${action}`
  const texts = permissionTexts()
  const label = texts.label(action, { ...pattern, namespace: namespaceLabel(pattern.namespace) })
  return except?.length ? label + texts.except(except.map(namespaceLabel)) : label
}

function parseResource(resource: string): ResourcePattern | undefined {
  const match = /^([^:]*):(.+?):(?:(naming|config|\*)\/(.+)|\*)$/.exec(resource)
  if (match === null) return undefined
  const [, namespace = '', group = '', kind, name = '*'] = match
  const subject = kind === 'naming' || kind === 'config' ? kind : '*'
  return { namespace, group, subject, name }
}
