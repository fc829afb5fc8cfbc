import { defineTexts, number, plural } from '../../i18n.ts'

/**
 * Returns the sentence that tells the user how many clients use the configs about to be deleted.
 * `clients` is undefined if the number is unknown.
 */
function describeImpact(clients: number | undefined, target: string): string {
  if (clients === undefined) return `Clients will no longer be able to read ${target}.`
  if (clients === 0) return `No clients are listening to ${target}.`
  return `${plural(clients, 'listener', 'listeners')} will no longer be able to read ${target}.`
}

function describeImpactInChinese(clients: number | undefined, target: string): string {
  if (clients === undefined) return `删除后客户端将无法读取${target}。`
  if (clients === 0) return `目前没有客户端监听${target}。`
  return `${number(clients)} 个客户端正在监听${target}，删除后将无法读取。`
}

export const configsTexts = defineTexts(
  {
    title: 'Configs',
    count: (configs: number) => plural(configs, 'config', 'configs'),
    filter: 'Filter by Data ID, group, description, application or tag. * is a wildcard.',
    hint: 'Data ID, description, order*',
    textFilter: 'Search config content',
    textHint: 'Content',
    group: 'Group',
    app: 'Application',
    tag: 'Tag',
    all: { group: 'All groups', app: 'All applications', tag: 'All tags' },
    line: (line: number) => `Line ${line}`,
    byAddress: 'Listeners by IP',
    caption: 'Configs in this namespace',
    config: 'Data ID',
    type: 'Format',
    size: 'Size',
    lastChange: 'Last change',
    clients: 'Listeners',
    bytes: (bytes: number) =>
      bytes < 1_024 ? `${number(bytes)} B` : `${number(bytes / 1_024, 1)} KB`,
    version: (count: number) => `version ${count}`,
    by: (name: string) => `by ${name}`,
    gray: 'gray release',
    shown: (shown: number, all: number) => `${number(shown)} of ${number(all)}`,
    more: (max: number) =>
      `Only the first ${number(max)} are listed. Use the filter to find others.`,
    noTextMatches: 'No matching configs. Content search is case-sensitive and has no wildcards.',
    noMatches: 'No matching configs.',
    clear: 'Clear filter',
    none: 'No configs in this namespace yet.',
    menu: (name: string) => `More actions for ${name}`,
    create: 'New config',
    submit: 'Continue',
    name: 'Data ID',
    namePlaceholder: 'orders.yaml',
    nameRule: 'Use only letters, digits and - _ . :',
    changedSince: 'A newer version has been published. Check the history.',
    import: 'Import',
    export: 'Export',
    compare: 'Compare',
    selected: (count: number) => `${number(count)} selected`,
    select: (name: string) => `Select ${name}`,
    selectAll: 'Select all listed configs',
    clearSelection: 'Clear selection',
    clone: 'Clone…',
    preview: 'Preview',
    needsRename: 'To clone within this namespace, change the Data ID or the group.',
    duplicate: (key: string) => `Two clones have the name ${key}.`,
    keepPrefix: (name: string, prefix: string) =>
      `${name} is encrypted. Its clone must keep the prefix ${prefix}.`,
    keepNames: (count: number) =>
      `Names are unchanged for ${plural(count, 'more config', 'more configs')}.`,
    copyMany: (count: number) => `Clone ${plural(count, 'config', 'configs')}`,
    namespace: 'Target namespace',
    tooMany: (max: number) =>
      `Select at most ${number(max)} configs, or clear the selection to export all.`,
    remove: 'Delete',
    removeTitle: (name: string) => `Delete ${name}?`,
    removeText: (clients: number | undefined) =>
      `${describeImpact(clients, 'this config')} You can restore it from its history.`,
    stopsGray: 'Gray releases are stopped as well.',
    failedAfterStop: (count: number, reason: string) =>
      `Deletion failed after stopping ${count} gray release${count === 1 ? '' : 's'}. ${reason}`,
    removed: (name: string) => `${name} deleted`,
    restored: (name: string) => `${name} restored`,
    undone: 'Undo deletion',
    removeAll: 'Delete…',
    removeMany: (clients: number | undefined) =>
      `${describeImpact(clients, 'these configs')} You can restore each config from its history.`,
    typeCount: (count: number) => `Type ${count} to confirm`,
    removedMany: (count: number) => `Deleted ${plural(count, 'config', 'configs')}`,
  },
  {
    title: '配置管理',
    count: (configs) => `${number(configs)} 个配置`,
    filter: '按 Data ID、Group、描述、应用或标签筛选，支持 * 通配符',
    hint: 'Data ID、描述、order*',
    textFilter: '搜索配置内容',
    textHint: '配置内容',
    group: 'Group',
    app: '归属应用',
    tag: '标签',
    all: { group: '全部 Group', app: '全部应用', tag: '全部标签' },
    line: (line) => `第 ${line} 行`,
    byAddress: '按 IP 查询监听',
    caption: '此命名空间的配置',
    config: 'Data ID',
    type: '格式',
    size: '大小',
    lastChange: '最近变更',
    clients: '监听者',
    bytes: (bytes) => (bytes < 1_024 ? `${number(bytes)} B` : `${number(bytes / 1_024, 1)} KB`),
    version: (count) => `版本 ${count}`,
    by: (name) => `由 ${name} 发布`,
    gray: '灰度中',
    shown: (shown, all) => `${number(shown)} / ${number(all)}`,
    more: (max) => `仅显示前 ${number(max)} 个，请使用筛选缩小范围。`,
    noTextMatches: '没有符合条件的配置。内容搜索区分大小写，且不支持通配符。',
    noMatches: '没有符合条件的配置。',
    clear: '清除筛选',
    none: '此命名空间暂无配置。',
    menu: (name) => `${name} 的更多操作`,
    create: '新建配置',
    submit: '下一步',
    name: 'Data ID',
    namePlaceholder: 'orders.yaml',
    nameRule: '只能使用字母、数字和 - _ . :',
    changedSince: '已有更新的版本发布，请查看历史版本。',
    import: '导入',
    export: '导出',
    compare: '对比',
    selected: (count) => `已选 ${number(count)} 个`,
    select: (name) => `选择 ${name}`,
    selectAll: '选择显示的全部配置',
    clearSelection: '取消选择',
    clone: '克隆…',
    preview: '预览',
    needsRename: '在同一命名空间内克隆时，请修改 Data ID 或 Group。',
    duplicate: (key) => `有两个配置都命名为 ${key}。`,
    keepPrefix: (name, prefix) => `${name} 已加密，克隆后必须保留前缀 ${prefix}。`,
    keepNames: (count) => `其余 ${number(count)} 个配置保持原名。`,
    copyMany: (count) => `克隆 ${number(count)} 个配置`,
    namespace: '目标命名空间',
    tooMany: (max) => `最多选择 ${number(max)} 个；不选则导出全部。`,
    remove: '删除',
    removeTitle: (name) => `删除 ${name}？`,
    removeText: (clients) =>
      `${describeImpactInChinese(clients, '此配置')}历史版本会保留，可用于恢复。`,
    stopsGray: '灰度发布也会一并停止。',
    failedAfterStop: (count, reason) => `删除失败，但已停止 ${count} 个灰度发布。${reason}`,
    removed: (name) => `已删除 ${name}`,
    restored: (name) => `已恢复 ${name}`,
    undone: '撤销删除',
    removeAll: '删除…',
    removeMany: (clients) =>
      `${describeImpactInChinese(clients, '这些配置')}历史版本会保留，可以逐个恢复。`,
    typeCount: (count) => `请输入 ${count} 以确认删除`,
    removedMany: (count) => `已删除 ${number(count)} 个配置`,
  },
)
