package slipstream

// #include "bytes.h"
import "C"

import (
	"runtime"
	"slices"
	"unsafe"
)

// Header is a header of a record. A nil Value is null.
type Header struct {
	Key   string
	Value []byte
}

// Record is one record of a batch. A nil Key or Value is null, which differs from no bytes.
type Record struct {
	Offset     int64 // MakeBatch ignores it
	Timestamp  int64 // milliseconds since 1970; for MakeBatch, 0 means now
	Key, Value []byte
	Headers    []Header
}

// BatchProducer is the idempotent or transactional producer of a batch.
type BatchProducer struct {
	ID            int64
	Epoch         int16
	FirstSequence int32 // counts the producer's records in this partition and epoch, from 0
	Transactional bool
}

func bytesToC(bytes []byte, pinner *runtime.Pinner) C.slipstream_bytes {
	if bytes == nil {
		return C.slipstream_bytes{}
	}
	data := new(byte) // an empty slice may point anywhere
	if len(bytes) > 0 {
		data = &bytes[0]
	}
	pinner.Pin(data)
	return C.slipstream_bytes{data: unsafe.Pointer(data), length: C.size_t(len(bytes))}
}

func bytesFromC(c C.slipstream_bytes) []byte {
	if c.data == nil {
		return nil
	}
	// Not C.GoBytes: the data may lie in the caller's batch, whose whole allocation cgo would check.
	return append([]byte{}, unsafe.Slice((*byte)(c.data), c.length)...)
}

func headersToC(headers []Header, pinner *runtime.Pinner) (c []C.slipstream_header) {
	for _, header := range headers {
		c = append(c, C.slipstream_header{key: bytesToC([]byte(header.Key), pinner), value: bytesToC(header.Value, pinner)})
	}
	return c
}

func (r Record) toC(pinner *runtime.Pinner) C.slipstream_record {
	c := C.slipstream_record{size: C.sizeof_slipstream_record, timestamp: C.int64_t(r.Timestamp), key: bytesToC(r.Key, pinner), value: bytesToC(r.Value, pinner)}
	if headers := headersToC(r.Headers, pinner); len(headers) > 0 {
		pinner.Pin(&headers[0])
		c.headers, c.header_count = &headers[0], C.uint32_t(len(headers))
	}
	return c
}

// MakeBatch returns a batch for Append with at least one record. The producer may be nil.
func MakeBatch(records []Record, producer *BatchProducer) ([]byte, error) {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	var c []C.slipstream_record
	for _, record := range records {
		c = append(c, record.toC(&pinner))
	}
	var batch *C.slipstream_batches
	err := call(func(e *C.slipstream_error) C.slipstream_code {
		if producer == nil {
			return C.slipstream_batch_make(unsafe.SliceData(c), C.size_t(len(c)), &batch, e)
		}
		writer := C.slipstream_batch_producer{
			size: C.sizeof_slipstream_batch_producer, flags: flagIf(producer.Transactional, C.SLIPSTREAM_TRANSACTIONAL),
			producer_id: C.int64_t(producer.ID), producer_epoch: C.int32_t(producer.Epoch), first_sequence: C.int32_t(producer.FirstSequence),
		}
		return C.slipstream_batch_make_for(&writer, unsafe.SliceData(c), C.size_t(len(c)), &batch, e)
	})
	if err != nil {
		return nil, err
	}
	defer C.slipstream_free(unsafe.Pointer(batch))
	return C.GoBytes(unsafe.Pointer(batch.bytes), C.int(batch.length)), nil
}

// Records returns the records of the delivery, without markers.
func (d Delivery) Records() ([]Record, error) { return Fetched{Batches: d.Batches}.Records(0) }

// Records returns the records from offset `from` on, without markers and without the records of f.Aborted.
// Their keys and values are copies, of which about 32 KB share an allocation.
func (f Fetched) Records(from int64) (records []Record, err error) {
	var pinner runtime.Pinner // the reader keeps the batches
	defer pinner.Unpin()
	batches := bytesToC(f.Batches, &pinner)
	var aborted []C.slipstream_aborted_range
	for _, each := range f.Aborted {
		aborted = append(aborted, C.slipstream_aborted_range{producer_id: C.int64_t(each.ProducerID), first_offset: C.int64_t(each.FirstOffset)})
	}
	var reader *C.slipstream_reader
	err = call(func(e *C.slipstream_error) C.slipstream_code {
		return C.read_bytes((*C.char)(batches.data), batches.length, C.int64_t(from), unsafe.SliceData(aborted), C.size_t(len(aborted)), &reader, e)
	})
	if err != nil {
		return nil, err
	}
	defer C.slipstream_free(unsafe.Pointer(reader))
	for {
		var c *C.slipstream_records
		if err := call(func(e *C.slipstream_error) C.slipstream_code { return C.slipstream_reader_next_records(reader, &c, e) }); err != nil || c.count == 0 {
			return records, err
		}
		records = appendRecordsFromC(records, c)
	}
}

// appendRecordsFromC copies the bytes of all records at once.
func appendRecordsFromC(records []Record, c *C.slipstream_records) []Record {
	copied := append([]byte{}, unsafe.Slice((*byte)(c.bytes), c.length)...)
	part := func(bytes C.slipstream_bytes) []byte {
		if bytes.data == nil {
			return nil
		}
		begin := uintptr(bytes.data) - uintptr(unsafe.Pointer(c.bytes))
		return slices.Clip(copied[begin : begin+uintptr(bytes.length)])
	}

	records = slices.Grow(records, int(c.count))
	for _, each := range unsafe.Slice(c.items, c.count) {
		records = append(records, recordFromC(each, part))
	}
	return records
}

func recordFromC(c *C.slipstream_record, part func(C.slipstream_bytes) []byte) Record {
	record := Record{Offset: int64(c.offset), Timestamp: int64(c.timestamp), Key: part(c.key), Value: part(c.value)}
	for _, header := range unsafe.Slice(c.headers, c.header_count) {
		record.Headers = append(record.Headers, Header{string(part(header.key)), part(header.value)})
	}
	return record
}
