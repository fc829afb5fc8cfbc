// See ../../README.md. Unmodified nacos-sdk-go v2.
package main

import (
	"bufio"
	"crypto/md5"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

func main() {
	host, port, _ := strings.Cut(os.Args[1], ":")
	number, _ := strconv.ParseUint(port, 10, 64)
	options := constant.NewClientConfig(
		constant.WithNamespaceId(os.Args[2]),
		constant.WithNotLoadCacheAtStart(true),
		constant.WithLogDir("log"),
		constant.WithCacheDir("cache"),
	)
	if len(os.Args) > 4 {
		options.Username, options.Password = os.Args[3], os.Args[4]
	}
	if ca := os.Getenv("CLIENT_CERT"); ca != "" {
		options.TLSCfg = *constant.NewTLSConfig(constant.WithCA(ca, "localhost"))
	}
	param := vo.NacosClientParam{
		ClientConfig:  options,
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig(host, number)},
	}
	configs, err := clients.NewConfigClient(param)
	if err != nil {
		panic(err)
	}
	naming, err := clients.NewNamingClient(param)
	if err != nil {
		panic(err)
	}
	fmt.Println("ready")
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		words := strings.Fields(lines.Text())
		var done bool
		if words[0] == "leave" {
			naming.CloseClient()
			done, err = true, nil
		} else if len(words) == 4 || words[0] == "subscribe" {
			done, err = name(naming, words)
		} else {
			done, err = run(configs, words)
		}
		if err != nil {
			fmt.Println("error", strings.ReplaceAll(err.Error(), "\n", " "))
		} else {
			fmt.Println(done)
		}
	}
}

func run(configs config_client.IConfigClient, words []string) (bool, error) {
	param := vo.ConfigParam{DataId: words[1], Group: "G"}
	switch words[0] {
	case "publish":
		content, err := os.ReadFile(words[2])
		if err != nil {
			return false, err
		}
		param.Content = string(content)
		return configs.PublishConfig(param)
	case "get":
		content, err := configs.GetConfig(param)
		if err != nil || content == "" {
			return false, err
		}
		return true, os.WriteFile(words[2], []byte(content), 0o600)
	case "listen":
		param.OnChange = func(_, _, dataId, content string) {
			fmt.Printf("received %s %x\n", dataId, md5.Sum([]byte(content)))
		}
		return true, configs.ListenConfig(param)
	}
	return configs.DeleteConfig(param)
}

func name(naming naming_client.INamingClient, words []string) (bool, error) {
	if words[0] == "subscribe" {
		return true, naming.Subscribe(&vo.SubscribeParam{
			ServiceName: words[1],
			GroupName:   "G",
			Clusters:    words[2:],
			SubscribeCallback: func(instances []model.Instance, _ error) {
				var ips []string
				for _, instance := range instances {
					ips = append(ips, instance.Ip)
				}
				fmt.Println("received", words[1], len(ips), "at", strings.Join(ips, ","))
			},
		})
	}
	port, _ := strconv.ParseUint(words[3], 10, 64)
	if words[0] == "register" {
		return naming.RegisterInstance(vo.RegisterInstanceParam{
			ServiceName: words[1], GroupName: "G", Ip: words[2], Port: port,
			Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
		})
	}
	return naming.DeregisterInstance(vo.DeregisterInstanceParam{
		ServiceName: words[1], GroupName: "G", Ip: words[2], Port: port, Ephemeral: true,
	})
}
