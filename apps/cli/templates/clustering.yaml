# No labels: which flowers are alike?
# Data: UCI 53 (R. A. Fisher, 1936), CC BY 4.0.
name: flower-clusters
dag:
  operator_list: [read, scale, train, evaluate, deploy]
  operator_rels:
    read: [scale]
    scale: [train]
    train: [evaluate, deploy]
    evaluate: [deploy]
  operator_details:
    read:
      algo_name: algo_local_read_file
      params: { data_id: 1004 }
    scale: # else the column with the largest numbers decides the distances
      algo_name: algo_local_standardize
    train: # learns from the numeric columns
      algo_name: algo_local_kmeans
      params: { n_clusters: 3, random_state: 0 }
    evaluate: # label_col is optional: known groups to compare the clusters with
      algo_name: algo_local_cluster_eval
      params: { label_col: category }
    deploy:
      algo_name: algo_local_model_deploy
      params: { name: flower-clusters }
