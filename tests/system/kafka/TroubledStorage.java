// Kafka's LocalTieredStorage with reads that a test can slow down or fail. The test writes files in the directory rsm.config.dir:
//   bytes-per-second   each read of a segment gets this many
//   failures           each read of a segment fails, and adds a byte to the file
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.server.log.remote.storage.LocalTieredStorage;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

public final class TroubledStorage implements RemoteStorageManager {
  private final RemoteStorageManager storage = new LocalTieredStorage();
  private Path directory;

  @Override
  public void configure(Map<String, ?> configs) {
    directory = Path.of(configs.get("dir").toString());
    storage.configure(configs);
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) throws RemoteStorageException {
    failIfAsked();
    return slowedIfAsked(storage.fetchLogSegment(segment, start));
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end) throws RemoteStorageException {
    failIfAsked();
    return slowedIfAsked(storage.fetchLogSegment(segment, start, end));
  }

  private void failIfAsked() throws RemoteStorageException {
    try {
      Files.write(directory.resolve("failures"), new byte[1], StandardOpenOption.APPEND);
    } catch (NoSuchFileException e) {
      return;
    } catch (IOException e) {
      throw new RemoteStorageException(e);
    }
    throw new RemoteStorageException("the test has asked for this failure");
  }

  private InputStream slowedIfAsked(InputStream bytes) throws RemoteStorageException {
    long bytesPerSecond;
    try {
      bytesPerSecond = Long.parseLong(Files.readString(directory.resolve("bytes-per-second")));
    } catch (NoSuchFileException e) {
      return bytes;
    } catch (IOException e) {
      throw new RemoteStorageException(e);
    }
    return new FilterInputStream(bytes) {
      private long dueNanos = System.nanoTime();

      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = in.read(buffer, offset, length);
        dueNanos += Math.max(count, 0) * 1_000_000_000L / bytesPerSecond;
        LockSupport.parkNanos(dueNanos - System.nanoTime());
        return count;
      }
    };
  }

  @Override
  public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata segment, LogSegmentData data)
      throws RemoteStorageException {
    return storage.copyLogSegmentData(segment, data);
  }

  @Override
  public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
    return storage.fetchIndex(segment, type);
  }

  @Override
  public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
    storage.deleteLogSegmentData(segment);
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
