import { defineTexts, plural } from '../../i18n.ts'

export const backupTexts = defineTexts(
  {
    title: 'Backup',
    everyDay: (time: string) => `daily at ${time} on this server`,
    now: 'Current data',
    download: 'Download',
    location: (count: number, directory: string) =>
      `${plural(count, 'backup', 'backups')} stored in ${directory}.`,
    none: 'Daily backups are off. To get them, remove backup.time = "off" from the settings.',
    contents:
      'A download has the data, the zone files and the shared settings. It lacks TLS files and ' +
      'the settings that hold secrets, such as webhooks. To get those too, run sudo cairn backup ' +
      'FILE on the server. To restore a backup, run sudo cairn restore FILE. Stop a standalone ' +
      'server first, but keep the members of a cluster running.',
  },
  {
    title: '备份',
    everyDay: (time) => `本节点每天 ${time} 自动备份`,
    now: '当前数据',
    download: '下载',
    location: (count, directory) => `${directory} 中保留了 ${count} 个备份。`,
    none: '每日备份已关闭。如需开启，请从设置中删除 backup.time = "off"。',
    contents:
      '下载的备份包含数据、区域文件和共享设置，不含 TLS 文件和带有密钥的设置（如 Webhook）。' +
      '如需包含它们，请在服务器上运行 sudo cairn backup FILE。' +
      '恢复备份请运行 sudo cairn restore FILE。单机部署需先停止服务，集群则保持各节点运行。',
  },
)
