# The cases of each C++ test program that only scripts/test --all runs, or for the tools --long, as GoogleTest's patterns.
# Each takes over 6 seconds on two slow cores, with all its parameters.
set(slow_in_log
  Seeds/LogModel.Inv05_Inv07_Inv18_TheLogHoldsWhatTheModelHolds/*
  Seeds/CompactionCrash.Log134_Inv18_DyingWhileSegmentsAreMergedLeavesTheOldOrTheNew/*
  Seeds/CompactionCrash.Log134_Inv18_Rel40_DyingAnywhereLeavesTheOldOrTheNew/*
  All/StateBackendSnapshotTest.TenThousandKeys/*
  ProducerSnapshotFilesTest.Log45_OneOfMillionsOfProducersIsReadToo)
set(slow_in_session
  BatchSenderTest.WithTwoConnectionsAPartitionPassesAnother)
set(slow_in_fetcher
  FollowedTopicsTest.Inv16_NothingIsLeftOfATopicThatWasCreatedAgainWithFewerPartitions
  FollowedTopicsTest.Inv16_Pf31_*
  SlowMovesTest.Pf33_AMoveEndsWithItsTopic)
set(slow_in_backup
  PlainAndEncrypted/DamageSearchTest.EachOfTwoHundredDamagesIsFound/*
  TransactionLedger.ADifferenceBetweenClocksIsTakenOut)
set(slow_in_library
  Orders/CallOrderTest.LosesNoRecord/*
  EqualReplicasTest.AReturningReplicaRevives*
  WithAndWithoutOwnEventLoop/MemberTest.ItCountsTheTimesWithoutAController/*)
