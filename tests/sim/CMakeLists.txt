# The simulators: the product's own code on one thread, in virtual time, against a model.
function(slipstream_simulator name folder)  # then the libraries that it runs
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "(main|_test)\\.cc$")
  slipstream_library(${name} "${sources}" ${ARGN} slipstream_options)
endfunction()

function(slipstream_simulator_program program main library)
  add_executable(${program} ${main})
  target_link_libraries(${program} PRIVATE ${library})
  slipstream_use_level(${program} O1)
endfunction()

# Plain scripts/test runs the first tenth of the seeds, because its build is not optimized. --all runs all of them.
function(slipstream_seeds name cost count)  # then the simulator and its flags
  math(EXPR tenth "${count} / 10")
  slipstream_cxx_test(${name}_sample ${cost} ${ARGN} --seed 1 --count ${tenth} --quiet)
  slipstream_cxx_test(${name} ${cost} ${ARGN} --seed 1 --count ${count} --quiet LABELS all)
endfunction()

slipstream_simulator(sim ${CMAKE_CURRENT_SOURCE_DIR} slipstream_test_support)
slipstream_simulator(sim_cluster ${CMAKE_CURRENT_SOURCE_DIR}/cluster slipstream_sim slipstream_controller)
slipstream_simulator(sim_flush ${CMAKE_CURRENT_SOURCE_DIR}/flush slipstream_test_support)
slipstream_simulator(sim_journal ${CMAKE_CURRENT_SOURCE_DIR}/journal slipstream_test_support)
slipstream_simulator_program(slipstream-sim main.cc "slipstream_sim_cluster;slipstream_sim_flush;slipstream_sim_journal")
file(GLOB tests CONFIGURE_DEPENDS *_test.cc cluster/*_test.cc journal/*_test.cc)
slipstream_test_program(sim 10 OPTIMIZED SOURCES ${tests} LIBRARIES slipstream_sim_cluster slipstream_sim_journal)

# What the simulators of mirrors and links share. It replaces the system's clocks, so they have programs of their own.
slipstream_simulator(sim_kafka ${CMAKE_CURRENT_SOURCE_DIR}/kafka slipstream_sim)
slipstream_simulator(sim_mirror ${CMAKE_CURRENT_SOURCE_DIR}/mirror slipstream_sim_kafka slipstream_mirror slipstream_broker)
slipstream_simulator_program(slipstream-mirror-sim mirror/main.cc slipstream_sim_mirror)
slipstream_test_program(sim_mirror 5 OPTIMIZED SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/mirror/simulation_test.cc LIBRARIES slipstream_sim_mirror)

slipstream_seeds(sim_seeds 20 300 slipstream-sim)
slipstream_seeds(sim_cluster_seeds 20 200 slipstream-sim --cluster)
slipstream_seeds(sim_damage_seeds 20 60 slipstream-sim --damage)
slipstream_seeds(sim_flush_seeds 5 300 slipstream-sim --flushes)
slipstream_seeds(sim_journal_seeds 10 200 slipstream-sim --journals)
# A follower's disk is full just when a truncation must shorten its epoch file.
slipstream_cxx_test(sim_truncation_on_full_disk 1 slipstream-sim --members --no-barriers --seed 7680 --quiet)
# A broker loses power while it creates the log of a recreated topic, whose state a full disk has kept it from storing.
slipstream_cxx_test(sim_unfinished_log_of_a_later_topic 1 slipstream-sim --members --no-barriers --seed 9886 --quiet)
# A follower is killed while it deletes the segment with a transaction's marker, and has a snapshot from before it.
slipstream_cxx_test(sim_snapshot_before_deleted_segments 1 slipstream-sim --members --no-barriers --seed 6719 --quiet)
# The epoch file begins within the first batch, and a power cut has lost the log start offset.
slipstream_cxx_test(sim_epochs_from_within_a_batch 1 slipstream-sim --seed 90 --quiet)
# The epochs that an earlier leader has reported must not shorten the log of the last one.
slipstream_cxx_test(sim_last_leader_without_report 1 slipstream-sim --cluster --no-barriers --seed 47475809 --quiet)
slipstream_seeds(sim_mirror_seeds 20 150 slipstream-mirror-sim)
slipstream_seeds(sim_mirror_sharing_seeds 10 30 slipstream-mirror-sim --sharing)
slipstream_seeds(sim_mirror_rewinds_seeds 10 60 slipstream-mirror-sim --rewinds)
slipstream_seeds(sim_mirror_failover_seeds 10 100 slipstream-mirror-sim --failover)
slipstream_seeds(sim_mirror_failback_seeds 10 30 slipstream-mirror-sim --failback)
# In this order: the old source is empty; a late partition has expired records; a checkpoint that the other direction has replaced;
# a count over expired markers; both logs have expired; the copy has expired beyond its checkpoint; only an epoch shows a crash;
# a count over expired records hides a crash; a crashed log ends at a replaced checkpoint.
foreach(seed 34 60 130 188 238 270 575 596 620)
  slipstream_cxx_test(sim_mirror_failback_${seed} 1 slipstream-mirror-sim --failback --seed ${seed} --quiet LABELS all)
endforeach()
# Both clusters have deleted a group's next record, and an equal one follows.
slipstream_cxx_test(sim_mirror_deleted_place 1 slipstream-mirror-sim --seed 5691 --quiet)
# The target has deleted all records, and a dead mirror's late batch was among them.
slipstream_cxx_test(sim_mirror_deleted_writers 1 slipstream-mirror-sim --seed 1577 --quiet)

slipstream_simulator(sim_link ${CMAKE_CURRENT_SOURCE_DIR}/link slipstream_sim_kafka slipstream_link)
slipstream_simulator_program(slipstream-link-sim link/main.cc slipstream_sim_link)
slipstream_cxx_test(sim_link_scenes 1 slipstream-link-sim --scenes)
slipstream_seeds(sim_link_seeds 5 100 slipstream-link-sim)
# promote names a partition that the source has added to a promoted topic.
foreach(seed 850 1249 1435 13450)
  slipstream_cxx_test(sim_link_promoted_topic_grows_${seed} 1 slipstream-link-sim --seed ${seed} --quiet)
endforeach()
# promote waits while the link is in the ISR of a topic that is no copy.
foreach(seed 5560 6455)
  slipstream_cxx_test(sim_link_last_in_isr_${seed} 1 slipstream-link-sim --seed ${seed} --quiet)
endforeach()
# The link is stopped while promote reads the source's settings.
slipstream_cxx_test(sim_link_stopped_at_settings 1 slipstream-link-sim --seed 13290 --quiet)
