// Leads and follows topic-partitions for a broker that embeds Slipstream. The broker's controller decides who leads;
// this does the rest: appends, replicates, keeps the high watermark, and proposes changes of the in-sync replicas
// (ISR). Most programs get it from a Member (member.h):
//
//   replicas.AppendRecord({.partition = {"orders", 0}, .value = "12 apples"}, [](const auto& status, int64_t at) {});
//   replicas.Read({.partition = {"orders", 0}, .offset = 7}, [](const auto& status, auto& fetched) {});
//
// The types are in slipstream/replicas/. All need the standard library only. Errors are returned, nothing is thrown.
// docs/develop/embedding.md has more.
#pragma once

#include "slipstream/replicas/options.h"
#include "slipstream/replicas/requests.h"
#include "slipstream/replicas/states.h"

namespace slipstream {

// The replicas of one broker. Several threads may call its functions at the same time. Those with a `done` return at
// once, and call it exactly once, later: all on one thread, which never reads the disk. `done` may be empty. It may
// call everything but Close and the destructor, and must not throw.
class Replicas final : public ReplicasOptions {
 public:
  // Gives log dirs that a Follower or `slipstream follow` has filled to the broker and cluster of `options`, so that
  // Open accepts them. Changes no record, and may be repeated after a crash. kRefused: a log dir is in use, or belongs
  // to neither that broker nor the source; nothing has changed. kNotFound: none of them holds a copy.
  static Status AdoptCopy(const Options& options, const std::string& source_cluster_id);
  ~Replicas();  // calls Close, if that was not called
  Replicas(const Replicas&) = delete;
  Replicas& operator=(const Replicas&) = delete;

  // Returns where followers fetch: "HOST:PORT" with the real port; one for each of the leader_threads, with commas.
  // HOST is the property advertised.host.name, or else the host of Options::listen.
  std::string address() const;

  // Appends one record. Records that wait for a partition together share a batch, which makes this the fastest way to
  // write small records; none waits for others to come. Each gets its own result, and one that is refused fails alone.
  // `offset` -1: it was not appended, unless the disk has failed. Records keep the order of the calls, also with those
  // of Append and WriteMarker.
  void AppendRecord(const RecordRequest& request, std::function<void(const Status& status, int64_t offset)> done);
  Status AppendRecord(const RecordRequest& request, int64_t& offset);  // waits for the result

  // Appends a record batch, as a producer sends it. It only reads the batch, so several calls may share one. A batch
  // that an idempotent producer sends again is not appended again, also while the first call is under way. A producer's
  // batches for one partition are appended in the order of the calls.
  void Append(AppendRequest request, std::function<void(const Status& status, const Appended& appended)> done);
  // A short form, which waits for the result. `offset`: of the first record.
  Status Append(const Partition& partition, std::span<const std::byte> batch, Acks acks,
                std::chrono::milliseconds timeout, int64_t& offset);
  // Appends many batches, as a call of Append for each in this order would, but wakes each of the leader_threads once.
  // `done` gets a result for each request, in their order, once all have ended. One that fails stops no other.
  void AppendAll(std::vector<AppendRequest> requests, std::function<void(std::vector<AppendResult>& results)> done);
  // Returns a batch for Append with records of the broker's own. Without records it is empty, and Append refuses it.
  static std::vector<std::byte> MakeBatch(const std::vector<Record>& records);
  // Makes a batch as an idempotent or transactional producer sends it. kInvalidArgument: there are no records, or a
  // number of the producer is below 0.
  static Status MakeProducerBatch(const BatchProducer& producer, const std::vector<Record>& records,
                                  std::vector<std::byte>& batch);

  // Lets the Append of a TransactionCheck go on. `kafka_error`: the coordinator's, as in AddPartitionsToTxn; 0: the
  // partition is part of the open transaction. An answer after the timeout is ignored.
  void AnswerCheck(uint64_t id, int16_t kafka_error);
  // Ends a transaction in a partition that this broker leads. Succeeds once all in-sync replicas have the marker, and
  // waits 30 seconds at most for that. After an error that may pass, the coordinator must send it again.
  void WriteMarker(Marker marker, std::function<void(const Status& status)> done);
  // Returns the idempotent and transactional producers of a partition that this broker leads, by id.
  Status ListProducers(const Partition& partition, std::vector<ActiveProducer>& producers) const;

  // Reads from the batch that holds the offset on, on the leader or on a follower. Waiting costs no CPU time. No bytes:
  // there are no newer records yet. `done` may move them out of `fetched`. A replica without a role returns the records
  // that it has, unless the request checks an epoch or id, or a state has removed it; all else is kNotLeader.
  void Read(ReadRequest request, std::function<void(const Status& status, Fetched& fetched)> done) const;
  // A short form, which returns the committed records that are there now, and reuses `fetched`.
  Status Read(const Partition& partition, int64_t offset, size_t bytes_max, Fetched& fetched) const;
  // Reads many partitions. Waits until they have `limits.bytes_min` together, or one of them fails, diverges or has
  // more in its next segment; the requests' own `bytes_min` and `wait` are ignored. `done` gets a result for each
  // request, in their order. They share `limits.bytes_max` in that order too. Only the first batch of the whole call
  // may exceed that limit, or the `bytes_max` of its request: so rotate the requests from call to call.
  void ReadAll(std::vector<ReadRequest> requests, const ReadLimits& limits,
               std::function<void(std::vector<ReadResult>& results)> done) const;
  // Chooses the partitions that on_readable names. Before the first call it names all; from then on only those that
  // were added, and not removed by a later call. They need not exist yet, and stay chosen through changes of role.
  // Read an added partition once after the call: it may have had news before. A removed one may be named once more.
  // Waits for no thread. kInvalidArgument: on_readable is empty.
  Status ChooseReadable(const std::vector<Partition>& added, const std::vector<Partition>& removed);
  // Finds the first record at or after `timestamp`, in milliseconds since 1970. Without one, `offset` is the high
  // watermark: the next record gets it.
  Status FindOffset(const Partition& partition, int64_t timestamp, int64_t& offset) const;
  // Responds to ListOffsets, on the leader. OFFSET_NOT_AVAILABLE: a new leader does not know the high watermark yet.
  Status ListOffset(const OffsetRequest& request, ListedOffset& listed) const;
  // Responds to OffsetForLeaderEpoch, on the leader: finds where `epoch` ends. `leader_epoch`: as in a request.
  Status FindEpochEnd(const Partition& partition, int32_t epoch, int32_t leader_epoch, EpochEnd& end) const;

  // Deletes the records below `offset`, on the leader; -1: below the high watermark. Succeeds once an ISR of at least
  // min.insync.replicas has stored the new log start, so that no election brings the records back. After an error they
  // may come back: call it again. If a full disk cannot store the start, it frees the files and fails. Waits 30
  // seconds.
  Status DeleteRecords(const Partition& partition, int64_t offset);
  // Does the same for Kafka's request, with its timeout. `low_watermark`: for the response; -1: unknown.
  Status DeleteRecordsConfirmed(const Partition& partition, int64_t offset, std::chrono::milliseconds timeout,
                                int64_t& low_watermark);

  // Returns all replicas that Become has named, by partition; empty after Close.
  std::vector<Replica> replicas() const;
  // Returns what the log dirs hold, by partition, also what Become has not named since Open. Asks for one partition
  // after the other, so do not call it every second if there are thousands.
  std::vector<Stored> stored() const;
  Counters counters() const;  // all 0 after Close
  // Returns the replicas that cannot write, sorted: see Options::on_unwritable. Waits for no thread and no disk.
  std::vector<Partition> unwritable() const;

  // With own_event_loop: returns a descriptor for poll or epoll that is readable while callbacks wait; else -1. Do not
  // read or close it. It is valid until the destructor.
  int event_descriptor() const;
  // With own_event_loop: calls the callbacks that wait, on this thread, and returns their number. Does not wait for
  // more. Returns 0 while another call of it runs. Close calls each `done` that is left, on its caller's thread.
  size_t RunCallbacks();

  // ---- Only for a controller of your own (docs/develop/own-controller.md). ----
  // A Member makes the calls below itself. Its user must not make them.

  // Opens the log dirs and listens. Leads and follows nothing before Become.
  static Status Open(const Options& options, std::unique_ptr<Replicas>& replicas);
  // Stops leading and following, writes the checkpoints and closes the logs; the log dirs are then free. Give what this
  // broker leads to others first.
  Status Close();

  // Takes the address() of other brokers, by broker id. Brokers that are not named keep their address.
  Status SetBrokers(const std::map<int32_t, std::string>& addresses);

  // A broker epoch names one process of a broker: the controller gives a higher one to each that starts.
  // Returns the epoch that the last process had when it closed these log dirs. -1: it had none or did not close them,
  // or a log dir or log is missing or new. Pass it to the controller, which then knows whether records may be lost.
  // It is -1 also once Delete has taken a replica that the controller may count on.
  int64_t clean_stop_epoch() const;
  // Sets the epoch of this process, before the first Become. Its fetches carry it, and Close writes it to the log dirs.
  // kInvalidArgument: it is below 0. kStale: it is below that of an earlier call. A late first call warns.
  Status SetBrokerEpoch(int64_t epoch);
  // Sets the epochs of other brokers, by broker id; never lowers one. As a leader this broker then does not count the
  // fetches of a process that was replaced.
  Status SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs);

  // Becomes the leader or a follower of a partition, and returns when it is one. Creates the log if there is none. A
  // follower truncates what its leader does not have. kStale: this broker has had a newer state, also before a
  // restart. A state without this broker ends its role, and keeps its log; kNotFound: it has none.
  // After an unclean stop, a partition with several replicas needs a higher leader epoch before this broker leads it:
  // else kStale, with FENCED_LEADER_EPOCH. A state whose log cannot be created fails, but takes effect once it can.
  Status Become(const State& state);
  // As Become, for many partitions at once. Returns a status for each; one that fails does not stop the others.
  [[nodiscard]] std::vector<Status> BecomeAll(const std::vector<State>& states);
  // Neither leads nor follows the partition any more, but keeps its log.
  Status Stop(const Partition& partition);
  // Stops, and deletes the log, whatever its topic id and epochs are. Unless a state has taken the replica from this
  // broker, the controller may still elect it: so clean_stop_epoch is -1, now and after the next Open.
  Status Delete(const Partition& partition);
  // Deletes the replica as of `state`: the first without this broker, or the last of a deleted topic. The call may come
  // late or twice: it leaves the replica of another topic id alone, and returns kStale if there was a newer state. From
  // now on neither that state nor an older one gives this broker a role, also after a restart. If a log has come
  // since, such as an adopted copy, the same call keeps it and returns kStale.
  Status Remove(const State& state);

  // Gives a topic settings of its own, by Kafka's names: {"retention.ms", "3600000"}. They replace those of the last
  // call, and are not stored: call it after Open, before Become. Until then a topic that was configured before the
  // restart keeps all its records. kInvalidArgument: nothing has changed.
  // They belong to the topic that has a role here, or else to the first topic id that Become or Remove names and that
  // is not known as deleted. Another topic with that name keeps all its records until the next call.
  Status Configure(const std::string& topic, const std::map<std::string, std::string>& properties);
  // As Configure, but only for the topic with that id. So calls for a deleted topic and its successor may come in any
  // order. kInvalidArgument also if the id is all 0.
  Status ConfigureTopic(const std::string& topic, const TopicId& topic_id,
                        const std::map<std::string, std::string>& properties);
  // Replaces the replication quotas. kInvalidArgument: one is 0, or below -1.
  Status SetQuotas(const Quotas& quotas);

 private:
  friend class MemberEngine;
  friend class Table;
  class Engine;
  explicit Replicas(std::unique_ptr<Engine> engine);
  std::unique_ptr<Engine> engine_;
  const int process_;  // a child of fork must leave the engine alone
};

}  // namespace slipstream
