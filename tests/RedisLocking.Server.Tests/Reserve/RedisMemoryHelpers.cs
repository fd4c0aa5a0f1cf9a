using System.Globalization;
using System.Text;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Reserve;

/// <summary>Provides helpers that fill Redis and control its memory limit.</summary>
internal static class RedisMemoryHelpers
{
    public const int Megabyte = 1024 * 1024;

    /// <summary>Creates a JSON string value whose size, including its two quotation marks, is <paramref name="bytes"/>.</summary>
    public static Task<ServiceResponse> CreateValueAsync(this TestService service, string key, int bytes = 3)
    {
        var json = $"\"{new string('x', bytes - 2)}\"";
        return service.Http.PutAsync($"/v1/kv/{key}", new StringContent(json, Encoding.UTF8, "application/json"), ("If-None-Match", "*"));
    }

    public static Task<ServiceResponse> DeleteValueAsync(this TestService service, string key) => service.Http.DeleteAsync($"/v1/kv/{key}", ("If-Match", "*"));

    public static async Task<long> GetUsedMemoryAsync(this RedisServer redis)
    {
        var fields = RedisInfo.ParseFields(await redis.CliAsync("INFO", "memory"));
        return long.Parse(fields["used_memory"], CultureInfo.InvariantCulture);
    }

    public static Task SetMaxMemoryAsync(this RedisServer redis, long bytes) =>
        redis.CliAsync("CONFIG", "SET", "maxmemory", bytes.ToString(CultureInfo.InvariantCulture));
}
