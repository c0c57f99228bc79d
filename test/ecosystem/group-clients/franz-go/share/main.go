// See ../../../share-client-cases.ts.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
)

func report(_ *kgo.Client, results kgo.ShareAckResults) {
	for _, result := range results {
		if result.Err != nil {
			fmt.Println("error", result.Err)
		}
	}
}

func acknowledge(client *kgo.Client, record *kgo.Record) {
	kind, _, _ := strings.Cut(string(record.Value), "-")
	switch {
	case kind == "poison", kind == "release" && record.DeliveryCount() == 1:
		record.Ack(kgo.AckRelease)
	case kind == "reject":
		record.Ack(kgo.AckReject)
	case kind == "renew":
		record.Ack(kgo.AckRenew)
		if err := client.FlushAcks(context.Background()); err != nil {
			log.Fatal(err)
		}
		record.Ack(kgo.AckAccept)
	default:
		record.Ack(kgo.AckAccept)
	}
}

func main() {
	bootstrap, name, mode := os.Args[1], os.Args[2], os.Args[3]
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.ShareGroup(name),
		kgo.ConsumeTopics(name),
		kgo.ShareAckCallback(report),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)),
	}
	if mode == "record-limit" {
		options = append(options, kgo.ShareMaxRecords(3), kgo.ShareMaxRecordsStrict())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	running, release := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer release()
	for running.Err() == nil {
		fetches := client.PollFetches(running)
		if err := fetches.Err(); err != nil && running.Err() == nil {
			log.Fatal(err)
		}
		for _, record := range fetches.Records() {
			fmt.Println(string(record.Value), record.DeliveryCount())
			if mode != "implicit" {
				acknowledge(client, record)
			}
		}
	}
}
