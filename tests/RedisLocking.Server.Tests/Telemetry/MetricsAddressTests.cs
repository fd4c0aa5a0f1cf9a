using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Telemetry;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Tests the listen address of the metrics port.</summary>
[Tier.Unit]
public sealed class MetricsAddressTests
{
    public static TheoryData<string, bool> UnixSocketCase => new() { { ListenUrls.UnixSocket, true } };

    [Theory]
    [InlineData("", false, 1)]
    [InlineData("*", false, 0)]
    [InlineData("127.0.0.1", true, 0)]
    public async Task Metrics_port_listens_on_all_addresses_and_warns_unless_an_address_is_set(string address, bool isLoopback, int warnings)
    {
        var port = LoopbackPort.Pick();
        var log = new RecordedLog(LogLevel.Warning);
        await using var service = await TestService.StartAsync(
            "Development", [$"Metrics:Port={port}", $"Metrics:Address={address}"], services => services.AddSingleton<ILoggerFactory>(log));
        using var metrics = new ServiceClient(new Uri($"http://127.0.0.1:{port}"));

        (await metrics.GetAsync("/metrics")).Status.ShouldBe(HttpStatusCode.OK);
        var bound = service.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Select(url => new Uri(url));
        bound.Single(url => url.Port == port).IsLoopback.ShouldBe(isLoopback);
        log.Count("Set Metrics:Address").ShouldBe(warnings);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("http://localhost:80;http://[::1]:81;http://10.0.0.7:82;http://*:9090", true)]
    [InlineData("http://127.0.0.1:80;http://+:81", false)]
    [InlineData("http://0.0.0.0:80", false)]
    [InlineData("http://[::]:80", false)]
    [InlineData("http://locks.example:80", false)]
    [MemberData(nameof(UnixSocketCase))]
    public void Metrics_port_is_wider_than_the_service_only_if_all_service_addresses_are_restricted(string urls, bool isWider) =>
        MetricsPort.ListensMoreWidelyThanService(new ConfigurationBuilder().AddInMemoryCollection([new("urls", urls)]).Build(), 9090).ShouldBe(isWider);

    [Theory]
    [InlineData("metrics.example")]
    [InlineData("127.0.0.1:9090")]
    [InlineData("[::1]:9090")]
    [InlineData("9090")]
    public async Task Startup_fails_with_an_invalid_metrics_address(string address)
    {
        var exception = await Should.ThrowAsync<OptionsValidationException>(() =>
            TestService.StartAsync($"Metrics:Port={LoopbackPort.Pick()}", $"Metrics:Address={address}"));

        exception.Failures.ShouldHaveSingleItem().ShouldBe($"Metrics:Address must be an IP address, localhost or *; it is '{address}'.");
    }
}
