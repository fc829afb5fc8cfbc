import type { PermissionJson } from '../../../api/administration.ts'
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
  en: { r: 'See', w: 'Change', rw: 'See and change' },
  zh: { r: '查看', w: '修改', rw: '查看和修改' },
}

const permissionTexts = defineTexts(
  {
    right: (
      action: PermissionJson['action'],
      { namespace, group, subject, name }: ResourcePattern,
    ) =>
      `${VERBS.en[action]} ${englishTarget(subject, name)}` +
      `${group === '*' ? '' : ` in the group ${group}`} ` +
      (namespace === '*' ? 'in all namespaces' : `in ${namespace}`),
    except: (namespaces: readonly string[]) => ` but ${namespaces.join(', ')}`,
  },
  {
    right: (action, { namespace, group, subject, name }) =>
      `${VERBS.zh[action]}${namespace === '*' ? '所有命名空间' : ` ${namespace} `}中` +
      `${group === '*' ? '' : `分组 ${group} `}的${chineseTarget(subject, name)}`,
    except: (namespaces) => `（${namespaces.join('、')} 除外）`,
  },
)

function englishTarget(subject: ResourcePattern['subject'], name: string): string {
  if (subject === '*') return name === '*' ? 'everything' : `all that is called ${name}`
  const [singular, many] = subject === 'naming' ? ['service', 'services'] : ['config', 'configs']
  if (name === '*') return `all ${many}`
  return name.includes('*') ? `${many} called ${name}` : `the ${singular} ${name}`
}

function chineseTarget(subject: ResourcePattern['subject'], name: string): string {
  const thing = { naming: '服务', config: '配置', '*': '内容' }[subject]
  return name === '*' ? `所有${thing}` : `${thing} ${name}`
}

/** Describes a permission in words, such as `See all configs in prod`. */
export function permissionLabel({ resource, action, except }: PermissionJson): string {
  const pattern = parseResource(resource)
  if (pattern === undefined) return `${resource} ${action}`
  const texts = permissionTexts()
  return texts.right(action, pattern) + (except?.length ? texts.except(except) : '')
}

function parseResource(resource: string): ResourcePattern | undefined {
  const match = /^([^:]*):(.+?):(?:(naming|config|\*)\/(.+)|\*)$/.exec(resource)
  if (match === null) return undefined
  const [, namespace = '', group = '', kind, name = '*'] = match
  const subject = kind === 'naming' || kind === 'config' ? kind : '*'
  return { namespace, group, subject, name }
}
