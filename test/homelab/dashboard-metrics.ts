const words = (text: string): string[] => text.trim().split(/\s+/);

/** Metrics that the dashboards of kube-prometheus ask for and Bramble has, by their job. README.md names those that it lacks. */
export const DASHBOARD_METRICS: Readonly<Record<string, readonly string[]>> = {
  apiserver:
    words(`apiserver_request_total apiserver_request_duration_seconds_bucket apiserver_request_sli_duration_seconds_bucket
    process_resident_memory_bytes process_cpu_seconds_total`),
  'kube-controller-manager': words(`workqueue_adds_total workqueue_depth workqueue_queue_duration_seconds_bucket
    process_resident_memory_bytes`),
  'kube-scheduler': words(`scheduler_pending_pods scheduler_schedule_attempts_total
    scheduler_scheduling_attempt_duration_seconds_bucket process_resident_memory_bytes`),
  kubelet: words(`kubelet_node_name kubelet_running_pods kubelet_running_containers kubelet_runtime_operations_total
    kubelet_runtime_operations_duration_seconds_bucket kubelet_volume_stats_used_bytes kubelet_volume_stats_capacity_bytes
    kubelet_pod_start_duration_seconds_bucket kubelet_pod_worker_duration_seconds_bucket storage_operation_duration_seconds_bucket
    kubelet_pleg_relist_duration_seconds_bucket kubelet_cgroup_manager_duration_seconds_bucket
    process_resident_memory_bytes etcd_server_has_leader`),
  cadvisor:
    words(`container_cpu_usage_seconds_total container_memory_working_set_bytes container_memory_rss container_memory_cache
    container_cpu_cfs_periods_total container_cpu_cfs_throttled_periods_total container_oom_events_total
    container_network_receive_bytes_total container_network_transmit_bytes_total machine_cpu_cores`),
  'node-exporter': words('node_cpu_seconds_total node_memory_MemAvailable_bytes node_uname_info'),
};
