# Real processes, real clients, real faults. Suites with a high COST take long, and so start first.
set(layer cluster)
add_subdirectory(line_protocol)
add_subdirectory(power_cut)

# Its build takes every core for minutes, once on each machine.
warren_test(cluster_released_program SCRIPT released.py SHARDS upgrades
  PROPERTIES FIXTURES_SETUP released RUN_SERIAL ON COST 2000)

warren_test(cluster_checkers PYTEST checks_test.py soak/growth_test.py soak/soak_checks_test.py
  ../support)
foreach(suite failover failover_test moves storage)
  warren_test(cluster_${suite} PYTEST ${suite} FOUR_REACTORS PROPERTIES COST 100)
endforeach()
foreach(suite diagnosis history tls)
  warren_test(cluster_${suite} PYTEST ${suite} FOUR_REACTORS RELEASED PROPERTIES COST 300)
endforeach()
# The tests of members count on the eight groups of nodes with two reactors.
foreach(suite members transitions)
  warren_test(cluster_${suite} PYTEST ${suite} RELEASED PROPERTIES COST 1000)
endforeach()
warren_test(cluster_old_stores PYTEST old_stores)
warren_test(cluster_archive_cycle PYTEST archive/cycle_test.py SHARDS quick asan-nodes
  PROPERTIES COST 100)
foreach(suite restore writing damage findings loss)
  warren_test(cluster_archive_${suite} PYTEST archive/${suite}_test.py PROPERTIES COST 100)
endforeach()
warren_test(cluster_archive_upgrade PYTEST archive/upgrade_test.py RELEASED)
warren_test(cluster_kubernetes PYTEST kubernetes)
warren_test(cluster_sick_node PYTEST sick_node)
warren_test(cluster_ready PYTEST ready_test.py FOUR_REACTORS SHARDS suites tsan)
warren_test(cluster_transactions PYTEST transactions_test.py FOUR_REACTORS)

warren_test(cluster_survival SCRIPT survival_short.py TIMED PROPERTIES COST 1000)
warren_test(cluster_mixed_versions SCRIPT mixed_versions.py TIMED RELEASED PROPERTIES COST 500)
warren_test(cluster_random_faults SCRIPT members/random_faults.py FOUR_REACTORS SHARDS suites tsan
  PROPERTIES COST 500)
warren_test(cluster_partition_listing SCRIPT partition_listing.py FOUR_REACTORS)
warren_test(cluster_partition_redelivery SCRIPT partition_redelivery.py FOUR_REACTORS)
warren_test(cluster_slow_names SCRIPT members/slow_names.py FOUR_REACTORS)
warren_test(cluster_dns_discovery SCRIPT members/dns_discovery.py)
warren_test(cluster_shared_machine SCRIPT shared_machine.py)
warren_test(cluster_wide_fanout SCRIPT wide_fanout.py TIMED)
warren_test(cluster_full_disk SCRIPT disks/full_disk.py TIMED PROPERTIES COST 100)

# Each of these writes hundreds of megabytes, which delays the commits of all other suites.
set(one_at_a_time PROPERTIES RESOURCE_LOCK disk COST 100)
warren_test(cluster_space_back SCRIPT space_back.py TIMED FOUR_REACTORS ${one_at_a_time})
warren_test(cluster_catch_up SCRIPT catch_up.py TIMED ${one_at_a_time})
warren_test(cluster_away SCRIPT away.py TIMED ${one_at_a_time})
warren_test(cluster_resize SCRIPT members/resize.py TIMED ${one_at_a_time})

# These need no container engine. They build the same decoder.
foreach(name manifests helm kafka_deploy archive_deploy)
  warren_test(cluster_containers_${name} PYTEST containers/${name}_test.py
    PROPERTIES RESOURCE_LOCK manifest_decoder COST 100)
endforeach()
