import type { OverviewResponse } from '../../../api/overview.ts'
import { denialTexts } from '../../components/denial-texts.ts'
import { clockTime, defineTexts, locale, number, plural } from '../../i18n.ts'

type Problem = OverviewResponse['needs'][number]
type Code = Problem['code']

/** The UI strings that describe one kind of problem. */
interface ProblemTexts {
  /**
   * Returns the description of the problem, such as "has no healthy instance". The page puts the
   * name of the affected service, member or zone before it, if there is one.
   */
  readonly what: (problem: Problem) => string
  readonly why: (problem: Problem) => string
}

/** Joins names as `a, b and c`. */
const all = (names: readonly string[]): string => new Intl.ListFormat(locale()).format(names)

const instanceCount = (count: number): string => plural(count, 'instance', 'instances')

const timeOf = (minutes: number): string => (minutes < 60 ? `${minutes} minutes` : 'hour')
const timeZh = (minutes: number): string => (minutes < 60 ? `${minutes} 分钟` : '1 小时')

const PROBLEMS_EN: Readonly<Record<Code, ProblemTexts>> = {
  no_majority: {
    what: ({ count, of }) => `${number(count)} of ${number(of)} members are silent`,
    why: () => 'Nothing can be saved. DNS answers and heartbeats still work.',
  },
  no_instance: {
    what: ({ since, refused }) =>
      `lost its last instance at ${clockTime(since ?? '')}, ` +
      (refused === undefined
        ? 'when its heartbeats stopped'
        : 'because its heartbeats are refused'),
    why: ({ instance, refused }) =>
      (refused === undefined
        ? `It was ${instance}.`
        : `It is ${instance}: ${denialTexts().why[refused]}.`) +
      ' DNS has no address to answer with.',
  },
  no_healthy: {
    what: () => 'has no healthy instance',
    why: ({ count }) =>
      count === 1
        ? 'DNS still answers with the unhealthy one, because it may work.'
        : `DNS still answers with the ${number(count)} unhealthy ones, because one may work.`,
  },
  unhealthy: {
    what: ({ count, of }) =>
      `has ${plural(count, 'unhealthy instance', 'unhealthy instances')} of ${number(of)}`,
    why: () => 'DNS answers with the others.',
  },
  all_drained: {
    what: ({ of }) => `has ${instanceCount(of)}, and all are drained or off`,
    why: () => 'DNS answers with none of them.',
  },
  member_silent: {
    what: () => 'is silent',
    why: () => 'The other members do its work.',
  },
  broken_zone: {
    what: ({ count }) => `has ${plural(count, 'mistake', 'mistakes')}`,
    why: () => 'DNS goes on with the version before it. The log says where the mistakes are.',
  },
  disk_full: {
    what: () => 'cannot be written: the disk is full',
    why: () => 'DNS answers and heartbeats still work.',
  },
  open: {
    what: () => 'Anybody can change everything',
    why: () => 'No login is asked for.',
  },
}

const PROBLEMS_ZH: Readonly<Record<Code, ProblemTexts>> = {
  no_majority: {
    what: ({ count, of }) => `${number(of)} 个节点中有 ${number(count)} 个失联`,
    why: () => '暂时无法保存。DNS 应答和心跳仍正常。',
  },
  no_instance: {
    what: ({ since, refused }) =>
      `在 ${clockTime(since ?? '')} 因心跳${refused === undefined ? '停止' : '被拒绝'}失去了最后一个实例`,
    why: ({ instance, refused }) =>
      `该实例是 ${instance}${refused === undefined ? '' : `：${denialTexts().why[refused]}`}。` +
      'DNS 没有可返回的地址。',
  },
  no_healthy: {
    what: () => '没有健康实例',
    why: ({ count }) => `DNS 仍返回 ${number(count)} 个不健康的实例，因为其中可能有可用的。`,
  },
  unhealthy: {
    what: ({ count, of }) => `${number(of)} 个实例中有 ${number(count)} 个不健康`,
    why: () => 'DNS 返回其余实例。',
  },
  all_drained: {
    what: ({ of }) => `全部 ${number(of)} 个实例已摘流或下线`,
    why: () => 'DNS 不返回任何实例。',
  },
  member_silent: { what: () => '失联', why: () => '其他节点接管了它的工作。' },
  broken_zone: {
    what: ({ count }) => `有 ${number(count)} 处错误`,
    why: () => 'DNS 继续使用上一个版本，错误位置见日志。',
  },
  disk_full: { what: () => '无法写入：磁盘已满', why: () => 'DNS 应答和心跳仍正常。' },
  open: { what: () => '任何人都可以修改一切', why: () => '不需要登录。' },
}

export const overviewTexts = defineTexts(
  {
    allWell: 'All is well',
    counts: (services: number, instances: number) =>
      `${plural(services, 'service', 'services')} with ${instanceCount(instances)}.`,
    noHealthy: (count: number) =>
      count === 1
        ? 'One service has no healthy instance'
        : `${number(count)} services have no healthy instance`,
    unhealthy: (count: number) =>
      count === 1
        ? 'One service has unhealthy instances'
        : `${number(count)} services have unhealthy instances`,
    needsSomebody: (count: number) => `${plural(count, 'thing needs', 'things need')} you`,
    others: (count: number) =>
      count === 1
        ? 'The other service is answered as it should be.'
        : `The other ${number(count)} services are answered as they should be.`,
    allUp: (members: number) =>
      members === 2 ? 'Both members are up.' : `All ${number(members)} members are up.`,
    needsYou: 'Needs you',
    worstFirst: (count: number) => `${plural(count, 'thing', 'things')}, the worst first`,
    since: (time: string) => `Since ${time}.`,
    seeWhy: 'See why',
    seeAll: 'See all',
    needs: PROBLEMS_EN,
    perSecond: 'DNS answers per second',
    ofTime: (minutes: number, isCluster: boolean): string =>
      `last ${timeOf(minutes)}${isCluster ? ', all members' : ''}`,
    inTime: (minutes: number): string => `in the last ${timeOf(minutes)}`,
    now: 'Answers per second',
    highest: (count: number) => `${number(count)} at most`,
    failed: 'Failed answers',
    took: 'Time for an answer',
    faster: '99 of 100 are faster',
    noAnswers: (time: string) => `nobody asked ${time}`,
    delay: 'A change reaches DNS in',
    sooner: '99 of 100 are faster',
    noChanges: (time: string) => `nothing changed ${time}`,
    without: (members: readonly string[]) =>
      `Without ${all(members)}, which ${members.length === 1 ? 'does' : 'do'} not answer.`,
    members: 'Members',
    curve: (least: number, most: number, now: number) =>
      `Between ${number(least)} and ${number(most)} answers per second, now ${number(now)}`,
    time: 'Time',
    askedMost: 'Asked most',
    questions: 'questions per second',
    nothingAsked: 'In the last two minutes nobody asked DNS for a name that you may see.',
    none: 'Nothing is registered yet',
    noneWhy: 'This registers a first instance, and keeps it until you stop the command:',
  },
  {
    allWell: '一切正常',
    counts: (services, instances) => `${number(services)} 个服务，${number(instances)} 个实例。`,
    noHealthy: (count) => `有 ${number(count)} 个服务没有健康实例`,
    unhealthy: (count) => `有 ${number(count)} 个服务存在不健康实例`,
    needsSomebody: (count) => `有 ${number(count)} 项需要处理`,
    others: (count) => `其余 ${number(count)} 个服务解析正常。`,
    allUp: (members) => `${number(members)} 个节点全部在线。`,
    needsYou: '需要处理',
    worstFirst: (count) => `${number(count)} 项，最严重的在前`,
    since: (time) => `自 ${time} 起。`,
    seeWhy: '查看原因',
    seeAll: '查看全部',
    needs: PROBLEMS_ZH,
    perSecond: '每秒 DNS 应答',
    ofTime: (minutes, isCluster) => `最近 ${timeZh(minutes)}${isCluster ? '，全部节点' : ''}`,
    inTime: (minutes) => `最近 ${timeZh(minutes)}`,
    now: '每秒应答',
    highest: (count) => `最高 ${number(count)}`,
    failed: '失败应答',
    took: '应答耗时',
    faster: '99% 的应答更快',
    noAnswers: (time) => `${time}没有查询`,
    delay: '变更生效耗时',
    sooner: '99% 的变更更快',
    noChanges: (time) => `${time}没有变更`,
    without: (members) => `不含没有响应的节点 ${all(members)}。`,
    members: '节点',
    curve: (least, most, now) =>
      `每秒应答 ${number(least)} 到 ${number(most)}，当前 ${number(now)}`,
    time: '时间',
    askedMost: '查询最多',
    questions: '每秒查询',
    nothingAsked: '最近两分钟内，DNS 没有收到对你可查看的名称的查询。',
    none: '还没有注册任何服务',
    noneWhy: '这条命令注册第一个实例，停止命令后实例消失：',
  },
)
