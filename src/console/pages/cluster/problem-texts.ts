import type { ClusterProblemJson } from '../../../api/cluster.ts'
import { defineTexts, plural } from '../../i18n.ts'

/** A problem's message, and the advice that precedes its command. */
type Description = readonly [message: string, advice: string]
type Describe = (members: string, subjects: string) => Description

const RENEW = '请更新证书：'
const SYNC = '如果命令中的节点是正确的，请在这些节点上以 root 运行：'

const CHINESE: Readonly<Record<string, Describe>> = {
  data_lost: (members) => [
    `etcd 丢失了集群数据，${members} 上仍有副本。`,
    '请在其中一个节点上以 root 恢复：',
  ],
  member_cannot_write: (members) => [
    `节点 ${members} 无法使用 etcd，拒绝写入。`,
    '请在该节点上查找原因：',
  ],
  member_starting: (members) => [`节点 ${members} 正在启动。`, '可在该节点上查看进度：'],
  member_down: (members) => [
    `节点 ${members} 失联。`,
    '如无法恢复，请将其移除；否则在该节点上运行：',
  ],
  etcd_down: (members) => [
    `${members} 的 etcd 失联。`,
    '如数据已丢失，请移除后重新加入；否则在该节点上运行：',
  ],
  etcd_learner: (members) => [
    `${members} 的 etcd 尚未参与投票。`,
    '如持续如此，请在该节点上查找原因：',
  ],
  etcd_nearly_full: (members) => [
    `${members} 的 etcd 即将用完配额。`,
    '请按 docs/operations/cluster-recovery.md 的“etcd is full”一节压缩，然后运行：',
  ],
  compaction_refused: () => [
    'etcd 增长很快且拒绝压缩，可能被写满。',
    '请为 cluster.etcd_user 授予压缩权限：',
  ],
  certificate_expiring: (members, subjects) => [
    `${members} 的证书（${subjects}）即将到期。`,
    RENEW,
  ],
  certificate_expired: (members, subjects) => [`${members} 的证书（${subjects}）已过期。`, RENEW],
  ca_key_missing: (members) => [
    `${members} 缺少 CA 私钥，无法更新证书。`,
    '如首台主机已丢失，请更换 CA；否则在该主机上运行：',
  ],
  ca_replacement_unfinished: (members) => [
    `${members} 仍信任旧 CA。`,
    '所有节点都信任新 CA 后，请在这些节点上运行：',
  ],
  versions_differ: (_, subjects) => [`各节点的版本不同：${subjects}。`, '请完成升级：'],
  setting_differs: (members, subjects) => [`${members} 的设置 ${subjects} 与其他节点不同。`, SYNC],
  zone_differs: (members, subjects) => [`${members} 的区域 ${subjects} 与其他节点不同。`, SYNC],
}

/** The server words each problem in English. */
function inEnglish({ message, advice }: ClusterProblemJson): Description {
  return [message, `${advice}:`]
}

export const problemTexts = defineTexts(
  {
    needsAttention: 'The cluster needs attention',
    describe: inEnglish,
    tolerates: (count: number): string =>
      count === 0
        ? 'The cluster tolerates no further failure.'
        : `The cluster tolerates the loss of ${plural(count, 'member', 'members')}.`,
    restart: (name: string) => `If the host still works, run as root on ${name}:`,
    replace: (name: string) => `If the host is lost, replace ${name}. Run each command as root:`,
    needsThird: 'The cluster needs a third member to tolerate a failure.',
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
    needsThird: '集群需要第三个节点才能承受故障。',
    addThird: '以下命令均以 root 运行。NAME 可以沿用已移除节点的名称。',
    removeStep: (on) => `在 ${on} 上移除该节点：`,
    tokenStep: (on) => `在 ${on} 上为新主机创建令牌：`,
    joinStep: '在新主机上安装 Cairn 和 etcd（可沿用原地址），然后用该令牌加入：',
    needsAttention: '集群需要处理',
    describe: (problem) =>
      CHINESE[problem.code]?.(
        problem.members.join('、'),
        problem.subjects.slice(0, 10).join('、'),
      ) ?? inEnglish(problem),
  },
)
