// See ../../../rack-client.ts.
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/IBM/sarama"
)

func main() {
	bootstrap, topic, rack := os.Args[1], os.Args[2], os.Args[3]
	config := sarama.NewConfig()
	config.RackID = rack
	consumer, err := sarama.NewConsumer([]string{bootstrap}, config)
	if err != nil {
		log.Fatal(err)
	}
	partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
	if err != nil {
		log.Fatal(err)
	}
	for message := range partition.Messages() {
		fmt.Println(string(message.Value))
	}
}
