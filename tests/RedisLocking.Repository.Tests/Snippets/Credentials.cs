using System.Security.Cryptography.X509Certificates;
using Amazon;
using Amazon.Runtime.Credentials;
using Amazon.Runtime.Signing;
using Azure.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using StackExchange.Redis;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The authentication examples in docs/operations/redis.md. They are compiled but never run, because they call real services.</summary>
internal static class Credentials
{
    public static async Task UseEntraIdAsync(IHostApplicationBuilder builder, TokenCredential credential)
    {
        #region entra-id
        var entra = await new ConfigurationOptions().ConfigureForAzureWithTokenCredentialAsync(credential);
        builder.AddRedisLocks(configure: options => options.ConfigureClient = (client, _) =>
        {
            client.Defaults = entra.Defaults;
            client.Protocol = RedisProtocol.Resp3;
            client.SharedSubscriptionConnection = true;
            return Task.CompletedTask;
        });
        #endregion
    }

    public static void UseAspireCredentials(IHostApplicationBuilder builder)
    {
        #region aspire-credentials
        builder.AddRedisLocks("cache");
        builder.Services.AddOptions<RedisLockOptions>().Configure<IOptionsMonitor<ConfigurationOptions>>((options, aspire) =>
            options.ConfigureClient = (client, _) =>
            {
                client.Defaults = aspire.CurrentValue.Defaults;
                client.Protocol = RedisProtocol.Resp3;
                client.SharedSubscriptionConnection = true;
                return Task.CompletedTask;
            });
        #endregion
    }

    public static void UseAwsIam(IHostApplicationBuilder builder)
    {
        #region aws-iam
        builder.AddRedisLocks(configure: options => options.ConfigureClient = async (client, cancellation) =>
        {
            var request = new AWSSigningRequest { HttpMethod = HttpMethod.Get, RequestUri = new Uri($"https://shop/?Action=connect&User={client.User}") };
            var signing = new AWSSigV4Parameters { Service = "elasticache", Region = RegionEndpoint.EUWest1, Credentials = await DefaultAWSCredentialsIdentityResolver.GetCredentialsAsync() };
            var signed = await AWSSigV4Signer.PresignAsync(request, signing, TimeSpan.FromMinutes(15), cancellation);
            client.Password = signed.Uri.AbsoluteUri["https://".Length..];
        });
        #endregion
    }

    public static void UseCertificates(IHostApplicationBuilder builder)
    {
        #region certificates
        builder.AddRedisLocks(configure: options => options.ConfigureClient = (client, _) =>
        {
            client.TrustIssuer("/etc/redis-tls/ca.crt");
            client.CertificateSelection += (_, _, _, _, _) => X509Certificate2.CreateFromPemFile("/etc/redis-tls/tls.crt", "/etc/redis-tls/tls.key");
            return Task.CompletedTask;
        });
        #endregion
    }

    // The signature of the method in Microsoft.Azure.StackExchangeRedis, which isn't a dependency of this repository.
    private static Task<ConfigurationOptions> ConfigureForAzureWithTokenCredentialAsync(this ConfigurationOptions options, TokenCredential credential) =>
        throw new NotSupportedException($"{options.EndPoints} and {credential} are only compiled.");
}
