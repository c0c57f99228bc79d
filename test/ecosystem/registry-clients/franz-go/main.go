// Takes a schema with a reference through its life in each format, with franz-go's client. It prints what the registry
// answers, one fact on each line. Arguments: the registry's URL.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/sr"
)

var ctx = context.Background()

func main() {
	client := must(sr.NewClient(sr.URLs(os.Args[1])))
	fmt.Println("types", len(must(client.SupportedTypes(ctx))))
	life(client, sr.TypeAvro, "avsc", "shop.Money", `"string"`)
	life(client, sr.TypeJSON, "json", "money.json", `{"type":"string"}`)
	life(client, sr.TypeProtobuf, "proto", "shop/money.proto", `syntax = "proto3"; package other; message Order {}`)
}

func life(client *sr.Client, kind sr.SchemaType, ending, name, breaking string) {
	say := func(facts ...any) { fmt.Println(append([]any{kind}, facts...)...) }
	text := func(file string) string { return string(must(os.ReadFile("shop/" + file + "." + ending))) }
	subject := ending + "-value"

	money := must(client.CreateSchema(ctx, name, sr.Schema{Type: kind, Schema: text("money")}))
	reference := sr.SchemaReference{Name: name, Subject: name, Version: money.Version}
	schema := sr.Schema{Type: kind, Schema: text("order"), References: []sr.SchemaReference{reference}}
	order := must(client.CreateSchema(ctx, subject, schema))
	stored := must(client.SchemaByID(ctx, order.ID))
	say("version", order.Version, "type", stored.Type == kind, "reference", stored.References[0] == reference)
	say("look-up", must(client.LookupSchema(ctx, subject, schema)).ID == order.ID, must(client.LookupSchema(ctx, subject, stored)).ID == order.ID)
	say("text", must(client.SchemaTextByID(ctx, order.ID)) == stored.Schema, must(client.SchemaTextByVersion(ctx, subject, -1)) == stored.Schema)
	say("guid", must(client.SchemaByGUID(ctx, order.GUID)).Schema.Schema == stored.Schema)
	say("referenced by", must(client.SchemaReferences(ctx, name, 1))[0].Subject == subject, "all", len(must(client.AllSchemas(ctx))))

	next := sr.Schema{Type: kind, Schema: breaking}
	verdict := must(client.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), subject, -1, next))
	say("compatible", verdict.Is, "reasons", len(verdict.Messages) > 0, refusal(client.CreateSchema(ctx, subject, next)))
	say("broken", refusal(client.CreateSchema(ctx, subject, sr.Schema{Type: kind, Schema: "{"})))
	level := client.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatNone}, subject)[0]
	say("level", must(level.Level, level.Err), client.Compatibility(ctx, subject)[0].Level)
	mode := client.SetMode(ctx, sr.ModeReadOnly, subject)[0]
	say("mode", must(mode.Mode, mode.Err), refusal(client.CreateSchema(ctx, subject, next)))
	say("reset", client.ResetMode(ctx, subject)[0].Err, must(client.CreateSchema(ctx, subject, next)).Version, client.ResetCompatibility(ctx, subject)[0].Err)

	say("too early", refusal(client.DeleteSubject(ctx, name, sr.SoftDelete)), refusal(client.DeleteSubject(ctx, subject, sr.HardDelete)))
	for _, each := range []string{subject, name} {
		say("deleted", must(client.DeleteSubject(ctx, each, sr.SoftDelete)), must(client.DeleteSubject(ctx, each, sr.HardDelete)))
	}
	say("gone", refusal(client.SubjectVersions(ctx, subject)), refusal(client.SchemaByID(ctx, order.ID)))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// refusal returns the name that franz-go has for the error's code.
func refusal[T any](_ T, err error) string {
	var response *sr.ResponseError
	if !errors.As(err, &response) {
		return fmt.Sprint(err)
	}
	return response.SchemaError().Name
}
