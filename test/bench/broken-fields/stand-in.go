// The program in every image of the benchmark. /roles.json lists the command lines with which the unchanged application runs the image,
// and the program takes the role whose command line is nearest to its own. With --call it is a client instead.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

type role struct {
	Name, Kind          string
	Argv, Paths, Mounts []string
	Ports               []int
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func nearestRole() role {
	var roles []role
	text, err := os.ReadFile("/roles.json")
	must(err)
	must(json.Unmarshal(text, &roles))
	best, bestScore := roles[0], -1.0
	for _, one := range roles {
		if one.Kind == "probe" && os.Getpid() == 1 {
			continue
		}
		shared := 0
		for _, word := range one.Argv {
			if slices.Contains(os.Args, word) {
				shared++
			}
		}
		if score := float64(shared) / float64(len(one.Argv)+len(os.Args)); score > bestScore {
			best, bestScore = one, score
		}
	}
	return best
}

// Logs the arguments, the environment and the mounted configuration files, as this container has them.
func logSettings(self role) {
	settings := map[string]string{"arguments": strings.Join(os.Args[1:], " ")}
	for _, pair := range os.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		settings[name] = value
	}
	for _, mount := range self.Mounts {
		filepath.WalkDir(mount, func(path string, _ fs.DirEntry, _ error) error {
			if text, err := os.ReadFile(path); err == nil && !strings.Contains(path, "/..") {
				settings[path] = string(text)
			}
			return nil
		})
	}
	must(json.NewEncoder(os.Stdout).Encode(settings))
}

func serve(self role) {
	for _, port := range self.Ports {
		listener, err := net.Listen("tcp", fmt.Sprintf(":%d", port))
		must(err)
		go http.Serve(listener, http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
			if request.Header.Get("X-Identify") == "" && !slices.Contains(self.Paths, request.URL.Path) {
				http.NotFound(response, request)
				return
			}
			fmt.Fprintf(response, "%s:%d", self.Name, port)
		}))
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	<-stop
}

// Requests each HOST:PORT 20 times on new connections, and prints for each the distinct responses, or the first error.
func call(timeout time.Duration, addresses []string) {
	client := http.Client{Timeout: timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	results := make([][]string, len(addresses))
	var group sync.WaitGroup
	for i, address := range addresses {
		group.Go(func() {
			for range 20 {
				text, err := identify(&client, address)
				if err != nil {
					results[i] = []string{"error: " + err.Error()}
					return
				}
				if !slices.Contains(results[i], text) {
					results[i] = append(results[i], text)
				}
			}
		})
	}
	group.Wait()
	must(json.NewEncoder(os.Stdout).Encode(results))
}

func identify(client *http.Client, address string) (string, error) {
	request, err := http.NewRequest("GET", "http://"+address, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("X-Identify", "yes")
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err
}

func main() {
	if len(os.Args) > 2 && os.Args[1] == "--call" {
		timeout, err := time.ParseDuration(os.Args[2])
		must(err)
		call(timeout, os.Args[3:])
		return
	}
	self := nearestRole()
	if self.Kind != "probe" {
		logSettings(self)
	}
	if self.Kind == "server" {
		serve(self)
	}
}
