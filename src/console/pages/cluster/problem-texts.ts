import type { ClusterProblemJson } from '../../../api/cluster.ts'
import { defineTexts, plural } from '../../i18n.ts'
import { CHINESE_PROBLEMS, type ProblemDescription } from './chinese-problems.ts'

/** A message may end in an error's text, which has no full stop. Another sentence follows it. */
function asSentence(text: string, fullStop: string): string {
  return /[.!?。！？]$/.test(text) ? text : text + fullStop
}

/** The server words each problem in English. */
function inEnglish({ message, effect, advice }: ClusterProblemJson): ProblemDescription {
  return [asSentence(message, '.'), effect, `${advice}:`]
}

function inChinese(problem: ClusterProblemJson): ProblemDescription {
  const { code, members, subjects, services = [], detail = '' } = problem
  const texts = CHINESE_PROBLEMS[code]
  if (texts === undefined) return inEnglish(problem)
  const fields: Readonly<Record<string, readonly string[]>> = {
    members,
    subjects,
    services: services.map(({ name }) => name),
    detail: [detail],
  }
  const fill = (text: string): string =>
    text.replaceAll(
      /\{(\w+)\}/g,
      (all, name: string) => fields[name]?.slice(0, 10).join('、') ?? all,
    )
  return [asSentence(fill(texts[0]), '。'), texts[1], fill(texts[2])]
}

export const problemTexts = defineTexts(
  {
    describe: inEnglish,
    tolerates: (count: number): string =>
      count === 0
        ? 'The cluster tolerates no further failure.'
        : `The cluster tolerates the loss of ${plural(count, 'member', 'members')}.`,
    restart: (name: string) => `If the host still works, run as root on ${name}:`,
    replace: (name: string) => `If the host is lost, replace ${name}. Run each command as root:`,
    addThird: 'Run each command as root. NAME may be the name of a removed member.',
    removeStep: (on: string) => `On ${on}, remove the member:`,
    tokenStep: (on: string) => `On ${on}, create a token for the new host:`,
    joinStep:
      'Install Cairn and etcd on the new host, which may keep the address. Join with that token:',
  },
  {
    tolerates: (count) =>
      count === 0 ? '集群无法再承受节点故障。' : `集群可承受 ${count} 个节点故障。`,
    restart: (name) => `如果主机仍可用，请在 ${name} 上以 root 运行：`,
    replace: (name) => `如果主机已无法恢复，请替换 ${name}。以下命令均以 root 运行：`,
    addThird: '以下命令均以 root 运行。NAME 可以沿用已移除节点的名称。',
    removeStep: (on) => `在 ${on} 上移除该节点：`,
    tokenStep: (on) => `在 ${on} 上为新主机创建令牌：`,
    joinStep: '在新主机上安装 Cairn 和 etcd（可沿用原地址），然后用该令牌加入：',
    describe: inChinese,
  },
)

/** Returns the first clause of a problem's message. */
export function headlineOfProblem(problem: ClusterProblemJson): string {
  return problemTexts()
    .describe(problem)[0]
    .replace(/(?:[.:;](?: |$)|[。：]).*/su, '')
}
