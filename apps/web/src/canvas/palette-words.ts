/** The words that people bring from spreadsheets, SQL and other workflow tools. */
import { shortName } from '../api/algorithm-names.ts'

const synonyms = new Map(
  Object.entries({
    read_file:
      'excel, xlsx, csv, parquet, json, spreadsheet, import, load, upload, input, data set, dataset, read, 导入, 读取, 上传, 电子表格, 数据集',
    read_sql: 'database, postgres, postgresql, mysql, sqlite, warehouse, 数据库',
    write_file: 'export, save, output, excel, csv, parquet, s3, 导出, 保存, 输出',
    write_sql: 'insert, upsert, database, postgres, postgresql, mysql, 入库',
    sort: 'sort, order by, rank, top, ascending, descending, 排序, 升序, 降序',
    deduplicate: 'duplicates, remove duplicates, drop duplicates, distinct, unique, dedupe, 去重, 重复',
    pivot: 'pivot table, crosstab, reshape, wide, 透视, 交叉表, 行转列',
    filter: 'where, remove rows, delete rows, keep rows, 筛选, 过滤',
    select_columns: 'rename, drop columns, remove columns, delete columns, reorder, 重命名, 删除列',
    join: 'merge, lookup, vlookup, xlookup, combine, 关联, 匹配',
    append: 'union, concatenate, stack, combine, 追加, 拼接',
    group_by: 'aggregate, sum, count, average, mean, total, summarize, 汇总, 求和, 计数, 平均',
    derive:
      'formula, calculate, compute, expression, add column, new column, replace, 公式, 计算, 新增列, 替换',
    fill_missing: 'null, empty, blank, nan, impute, clean, 空值, 清洗',
    cast: 'convert, parse, 转换',
    sample: 'oversample, undersample, imbalanced, 抽样, 不平衡',
    split_data: 'train test, holdout, held out, 划分, 切分, 训练集, 测试集',
    sql: 'query, duckdb, window, unpivot, melt, limit, 查询, 列转行',
    python: 'code, script, pandas, function, custom, 代码, 自定义',
    describe: 'chart, plot, graph, statistics, profile, summary, distribution, 图表, 统计, 分布',
    one_hot: 'dummy, dummies, categorical, 哑变量',
    scale: 'normalize, normalise',
    standardize: 'standardise, z-score, normalize',
    date_parts: 'year, month, weekday, 年份, 月份, 星期',
    model_hist_gbdt: 'train, classify, classification, classifier, 训练, 分类',
    model_linear: 'regression, ridge, lasso, 回归',
    kmeans: 'cluster, clustering, segment, 聚类, 分群',
    isolation_forest: 'outliers, anomaly, anomalies, 异常, 离群',
    param_search: 'tune, tuning, hyperparameters, grid search, optimize, 调参, 超参数',
    model_predict: 'score, inference, apply model, 预测, 打分, 推理',
    model_eval:
      'metrics, accuracy, auc, roc, recall, precision, confusion matrix, rmse, 评估, 指标, 准确率, 混淆矩阵',
    permutation_importance: 'explain, feature importance, 解释',
    model_deploy: 'serve, register, endpoint, 上线, 部署',
    http: 'http, api, rest, request, webhook, url, 接口, 请求',
    command: 'bash, shell, dbt, 命令行',
    wait: 'sleep, delay, pause, 延迟, 暂停',
    wait_file: 'sensor, 传感器',
    approval: 'approve, review, human, 审核, 人工',
    run: 'subdag, subworkflow, trigger dag, 子流程',
  }),
)

export const listSynonyms = (algoName: string): readonly string[] =>
  synonyms.get(shortName(algoName))?.split(', ') ?? []

export const splitWords = (search: string): readonly string[] => search.toLowerCase().match(/\S+/g) ?? []

/** Chinese has no spaces, so a typed phrase may contain the term. Other terms match from the start of a word. */
export const matchesTerm = (word: string, term: string): boolean =>
  /\p{Script=Han}/u.test(term) ? word.includes(term) || term.includes(word) : ` ${term}`.includes(` ${word}`)

/** Jobs that need no operator. Each has a sentence below `advice` in the texts. */
const topics = [
  ['chart', 'charts plots graphs visualize visualise 图表 画图 绘图 可视化'],
  ['download', 'excel xlsx spreadsheet download export 下载 导出 电子表格'],
  ['notify', 'emails e-mail mail slack teams notify notifications alerts 邮件 通知 告警'],
  ['schedule', 'schedule cron daily trigger 定时 调度 每天'],
  ['branch', 'if else branch switch condition 条件 分支'],
  ['loop', 'loop each foreach repeat iterate 循环 遍历'],
] as const

export function findAdvice(search: string): (typeof topics)[number][0] | undefined {
  const words = splitWords(search)
  // The first letters of a word would match too many topics.
  const isMeant = (term: string): boolean =>
    words.some((word) => word.length >= Math.min(4, term.length) && matchesTerm(word, term))
  return topics.find(([, terms]) => terms.split(' ').some(isMeant))?.[0]
}
