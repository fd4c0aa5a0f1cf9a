using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Upgrades;

/// <summary>Simulates the part of the Kubernetes API that a server-side Helm dry run uses: discovery, and an installation's Secrets and Services.</summary>
internal sealed class FakeCluster : IAsyncDisposable
{
    private static readonly Dictionary<string, string[]> KindsByGroup = new()
    {
        ["v1"] = ["ConfigMap", "Pod", "Secret", "Service", "ServiceAccount"],
        ["apps/v1"] = ["Deployment", "StatefulSet"],
        ["networking.k8s.io/v1"] = ["NetworkPolicy"],
        ["policy/v1"] = ["PodDisruptionBudget"],
    };

    private readonly WebApplication _application;
    private readonly Dictionary<string, JsonObject> _objectsByPath;

    private FakeCluster(WebApplication application, RenderedChart installed)
    {
        _application = application;
        _objectsByPath = installed.OfKind("Secret")
            .Concat(installed.OfKind("Service"))
            .ToDictionary(item => $"api/v1/namespaces/shop/{item.Kind.ToLowerInvariant()}s/{item.Name}", item => item.Json);
    }

    /// <summary>Gets the path of a kubeconfig file for this cluster.</summary>
    public string Kubeconfig { get; } = Path.GetTempFileName();

    public static async Task<FakeCluster> StartAsync(RenderedChart installed)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var cluster = new FakeCluster(builder.Build(), installed);
        cluster._application.Run(cluster.RespondAsync);
        await cluster._application.StartAsync();
        await File.WriteAllTextAsync(cluster.Kubeconfig, $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: stand-in, cluster: { server: "{{cluster._application.Urls.Single()}}" } }]
            users: [{ name: test-user, user: {} }]
            contexts: [{ name: stand-in, context: { cluster: stand-in, user: test-user } }]
            current-context: stand-in
            """);
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync();
        File.Delete(Kubeconfig);
    }

    private Task RespondAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!.Trim('/');
        var response = GetDiscoveryResponse(path) ?? _objectsByPath.GetValueOrDefault(path);
        context.Response.StatusCode = response is null ? 404 : 200;
        return context.Response.WriteAsJsonAsync(
            response ?? new JsonObject { ["kind"] = "Status", ["apiVersion"] = "v1", ["status"] = "Failure", ["reason"] = "NotFound", ["code"] = 404 });
    }

    /// <summary>Returns the response to a version or discovery request, or null for another path.</summary>
    private static JsonObject? GetDiscoveryResponse(string path)
    {
        // The path of a resource list is api/v1 for the core group, and otherwise has the form apis/apps/v1.
        var group = path[(path.IndexOf('/') + 1)..];
        return path switch
        {
            "version" => new JsonObject { ["major"] = "1", ["minor"] = "33", ["gitVersion"] = "v1.33.0" },
            "api" => new JsonObject { ["kind"] = "APIVersions", ["versions"] = new JsonArray("v1") },
            "apis" => new JsonObject
            {
                ["kind"] = "APIGroupList",
                ["apiVersion"] = "v1",
                ["groups"] = new JsonArray([.. KindsByGroup.Keys.Where(name => name != "v1").Select(CreateApiGroup)]),
            },
            _ => KindsByGroup.TryGetValue(group, out var kinds) ? CreateResourceList(group, kinds) : null,
        };
    }

    private static JsonObject CreateApiGroup(string groupVersion)
    {
        JsonObject CreateVersion() => new() { ["groupVersion"] = groupVersion, ["version"] = groupVersion.Split('/')[1] };
        return new JsonObject { ["name"] = groupVersion.Split('/')[0], ["versions"] = new JsonArray(CreateVersion()), ["preferredVersion"] = CreateVersion() };
    }

    private static JsonObject CreateResourceList(string group, string[] kinds) => new()
    {
        ["kind"] = "APIResourceList",
        ["groupVersion"] = group,
        ["resources"] = new JsonArray([.. kinds.Select(kind => new JsonObject
        {
            ["name"] = kind == "NetworkPolicy" ? "networkpolicies" : $"{kind.ToLowerInvariant()}s",
            ["singularName"] = kind.ToLowerInvariant(),
            ["namespaced"] = true,
            ["kind"] = kind,
            ["verbs"] = new JsonArray("get"),
        })]),
    };
}
