using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Tests the telemetry that the service exports over OTLP.</summary>
[Tier.Unit]
public sealed class OtlpExportTests
{
    private const string HttpProtobuf = "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf";
    private const string LongTimeout = "OTEL_EXPORTER_OTLP_TIMEOUT=60000";

    [Fact]
    public async Task Request_span_includes_the_route_method_path_and_status()
    {
        var name = $"order-{Guid.NewGuid():N}";
        await using var receiver = await OtlpReceiver.StartAsync();
        await using (var service = await TestService.StartAsync($"OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}", HttpProtobuf, LongTimeout))
        {
            await service.Http.PostAsync($"/v1/locks/{name}");

            // The second request for the same lock is rejected.
            await service.Http.PostAsync($"/v1/locks/{name}");
            await service.Http.GetAsync("/readyz");
            await StopAndExportAsync(service);
        }

        var spans = receiver.Spans.Where(span => span["url.path"] == $"/v1/locks/{name}").ToList();

        spans.Select(span => span["http.response.status_code"]).ShouldBe(["201", "409"], ignoreOrder: true);
        spans.ShouldAllBe(
            span => span.Name == $"POST {span["http.route"]}" && span["http.route"].StartsWith("/v1/locks/{") && span["http.request.method"] == "POST");
        receiver.Spans.ShouldNotContain(span => span["url.path"] == "/readyz");
        receiver.GetBodies("/v1/metrics").ShouldContain(
            body => Encoding.UTF8.GetString(body).Contains("redislocking.leases.lost"), "The counter must be exported even if no lease was lost.");
    }

    [Fact]
    public async Task Exported_telemetry_contains_no_lease_handle_or_key()
    {
        var key = NewApiKey.Create();
        await using var receiver = await OtlpReceiver.StartAsync();
        string handle;
        await using (var service = await TestService.StartAsync(
            "Production",
            [
                "Service:ApiKeys:0:Name=one", $"Service:ApiKeys:0:Hash={key.Hash}", "Service:ApiKeys:0:Scopes:0=admin",
                $"OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}", HttpProtobuf, LongTimeout,
            ]))
        {
            using var client = service.Http.WithApiKey(key.Key);
            handle = (await client.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "secret-key")))["lease"];
            (await client.PutAsync($"/v1/leases/{handle}")).Status.ShouldBe(HttpStatusCode.OK);
            (await client.PutAsync($"/V1/LEASES/{handle}")).Status.ShouldBe(HttpStatusCode.OK);
            (await client.PutAsync($"/v1/%6Ceases/{handle}")).Status.ShouldBe(HttpStatusCode.OK);
            (await client.GetAsync($"/leases/{handle}")).Status.ShouldBe(HttpStatusCode.NotFound);
            (await client.GetAsync($"/v1/locks/a?lease={handle}&key={key.Key}")).Status.ShouldBe(HttpStatusCode.OK);
            (await client.DeleteAsync($"/v1/Leases/{handle}")).Status.ShouldBe(HttpStatusCode.NoContent);
            await StopAndExportAsync(service);
        }

        var paths = receiver.Spans.Where(span => span["http.route"].Contains("{lease}")).Select(span => span["url.path"]).ToList();
        paths.ShouldContain("/V1/LEASES/*");
        paths.Count.ShouldBeGreaterThanOrEqualTo(4);
        var bodies = receiver.GetBodies("/v1/traces").Concat(receiver.GetBodies("/v1/metrics")).ToList();
        foreach (var secret in new[] { handle, key.Key, key.Hash, "secret-key" })
        {
            var secretBytes = Encoding.UTF8.GetBytes(secret);
            bodies.Count(body => body.AsSpan().IndexOf(secretBytes) >= 0).ShouldBe(0);
        }
    }

    [Theory]
    [InlineData("TRACES", "METRICS")]
    [InlineData("METRICS", "TRACES")]
    public async Task Signal_specific_endpoint_exports_only_that_signal(string signal, string other)
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        string[] settings =
        [
            $"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT={receiver.Address}/own/{signal}",
            $"OTEL_EXPORTER_OTLP_{signal}_PROTOCOL=http/protobuf",
            LongTimeout,
        ];
        await using (var service = await TestService.StartAsync(settings))
        {
            await service.Http.PostAsync("/v1/locks/a");
            await StopAndExportAsync(service);
        }

        receiver.GetBodies($"/own/{signal}").ShouldNotBeEmpty();
        receiver.GetBodies($"/own/{other}").ShouldBeEmpty();
        receiver.GetBodies($"/v1/{other.ToLowerInvariant()}").ShouldBeEmpty();
    }

    [Theory]
    [InlineData("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "collector", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT must be an absolute URL; it is 'collector'.")]
    [InlineData("OTEL_EXPORTER_OTLP_METRICS_PROTOCOL", "http/json", "OTEL_EXPORTER_OTLP_METRICS_PROTOCOL must be grpc or http/protobuf; it is 'http/json'.")]
    [InlineData("OTEL_EXPORTER_OTLP_TRACES_TIMEOUT", "10s", "OTEL_EXPORTER_OTLP_TRACES_TIMEOUT must be a number of milliseconds; it is '10s'.")]
    [InlineData("OTEL_EXPORTER_OTLP_TRACES_COMPRESSION", "zip", "OTEL_EXPORTER_OTLP_TRACES_COMPRESSION must be none or gzip; it is 'zip'.")]
    public async Task Startup_fails_with_an_invalid_OTLP_setting(string variable, string value, string message)
    {
        await using var receiver = await OtlpReceiver.StartAsync();

        var rejected = await TestService.StartAsync($"OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}", HttpProtobuf, $"{variable}={value}")
            .ShouldThrowAsync<OptionsValidationException>();

        rejected.Failures.ShouldBe([message]);
    }

    // Disposing the service also exports its telemetry, but gives up after five seconds, which a receiver in a busy test process can exceed.
    private static async Task StopAndExportAsync(TestService service)
    {
        await service.StopAsync();
        service.Services.GetService<TracerProvider>()?.ForceFlush().ShouldBeTrue();
        service.Services.GetService<MeterProvider>()?.ForceFlush().ShouldBeTrue();
    }
}
