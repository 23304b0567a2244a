// Likes posts with the generated client, and prints the items of the change feed.
// The arguments are the node's URL, a token, and a cursor.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"openapi"
	"os"
)

func main() {
	configuration := openapi.NewConfiguration()
	configuration.Servers = openapi.ServerConfigurations{{URL: os.Args[1]}}
	likes := openapi.NewAPIClient(configuration).LikesAPI
	caller := context.WithValue(context.Background(), openapi.ContextAccessToken, os.Args[2])

	_, _, err := likes.LikePost(caller, "go", "bob").Execute()
	check(err)
	_, _, err = likes.WriteLikes(caller).BulkLine([]openapi.BulkLine{{Post: "go-bulk", User: "bob"}}).Execute()
	check(err)

	for _, after := range []string{"start", os.Args[3]} {
		for more := true; more; {
			page, _, err := likes.ListChanges(caller).After(after).Execute()
			check(err)
			for _, item := range page.Changes {
				printItem(item)
			}
			after, more = page.Next, page.More || page.Replaying
		}
	}

	// A later release may add fields.
	later := `{"changes":[{"type":"sweep","keep":[],"new":1}],"next":"","more":false,"replaying":false,"unavailable":[],"new":1}`
	check(json.Unmarshal([]byte(later), &openapi.ChangesPage{}))
}

func printItem(change openapi.FeedChange) {
	switch item := change.GetActualInstance().(type) {
	case *openapi.FeedLike:
		fmt.Println("like", item.Post, item.User)
	case *openapi.FeedRemoved:
		fmt.Println("removed", item.Post, item.Kind)
	case *openapi.FeedCount:
		fmt.Println("count", item.Post, item.Likes)
	case *openapi.FeedSweep:
		fmt.Println("sweep", len(item.Keep))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
