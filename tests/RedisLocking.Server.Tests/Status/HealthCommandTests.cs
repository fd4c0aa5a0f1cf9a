using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using RedisLocking.Server.Status;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Status;

/// <summary>Tests the command that the container image uses as its health check.</summary>
[Tier.Unit]
public sealed class HealthCommandTests
{
    [Theory]
    [InlineData("http://localhost:8080/healthz")]
    [InlineData("http://localhost:81/healthz", "http_ports=81;82")]
    [InlineData("http://localhost:83/healthz", "http_ports=81", "urls=http://+:83")]
    [InlineData("http://localhost:84/healthz", "urls=https://*:443;http://[::]:84")]
    [InlineData("https://localhost:443/healthz", "https_ports=443")]
    [InlineData("http://127.0.0.1:85/healthz", "urls=http://+:83", "Kestrel:Endpoints:Own:Url=http://127.0.0.1:85")]
    public void Health_URL_is_derived_from_the_configured_listen_address(string expected, params string[] settings)
    {
        var values = settings.Select(setting => KeyValuePair.Create(setting.Split('=')[0], (string?)setting.Split('=')[1]));
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();

        HealthCommand.GetHealthUri(configuration).ShouldBe(new Uri(expected));
    }

    [Fact]
    public void Health_URL_ignores_a_Unix_socket()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("urls", ListenUrls.UnixSocket)]).Build();

        HealthCommand.GetHealthUri(configuration).ShouldBe(new Uri("http://localhost:8080/healthz"));
    }

    [Fact]
    public async Task Health_command_succeeds_only_while_the_service_runs()
    {
        Uri healthUri;
        await using (var service = await TestService.StartAsync())
        {
            healthUri = new Uri(service.Address, "healthz");

            // Warm up the service, because its first request can exceed the command's timeout on a busy machine.
            await service.Http.GetAsync("/healthz");
            (await HealthCommand.CheckAsync(healthUri)).ShouldBe(0);
        }

        (await HealthCommand.CheckAsync(healthUri)).ShouldBe(1);
    }

    [Fact]
    public async Task Health_command_accepts_a_certificate_for_another_host_name()
    {
        var file = Path.GetTempFileName();
        try
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using var certificate = new CertificateRequest("CN=locks.example", key, HashAlgorithmName.SHA256)
                .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
            await File.WriteAllBytesAsync(file, certificate.Export(X509ContentType.Pfx));
            var url = $"https://127.0.0.1:{LoopbackPort.Pick()}";
            await using var service = await TestService.StartAsync($"Kestrel:Endpoints:Own:Url={url}", $"Kestrel:Endpoints:Own:Certificate:Path={file}");

            // Warm up the service and TLS, because the first request can exceed the command's timeout on a busy machine.
            var healthUri = new Uri($"{url}/healthz");
            using var handler = new SocketsHttpHandler { UseProxy = false };
            handler.SslOptions.RemoteCertificateValidationCallback = (_, presented, _, _) => certificate.Equals(presented);
            using var http = new HttpClient(handler);
            await http.GetStringAsync(healthUri).WithTestTimeout();

            (await HealthCommand.CheckAsync(healthUri)).ShouldBe(0);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
