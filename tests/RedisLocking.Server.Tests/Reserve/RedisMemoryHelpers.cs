using System.Globalization;
using System.Text;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Reserve;

/// <summary>Provides helpers that fill Redis and control its memory limit.</summary>
internal static class RedisMemoryHelpers
{
    public const int Megabyte = 1024 * 1024;

    public static Task<ServiceResponse> CreateValueAsync(this TestService service, string key, int bytes = 3) =>
        service.Http.PutAsync(
            $"/v1/kv/{key}", new StringContent($"\"{new string('x', bytes - 2)}\"", Encoding.UTF8, "application/json"), ("If-None-Match", "*"));

    public static Task<ServiceResponse> DeleteValueAsync(this TestService service, string key) => service.Http.DeleteAsync($"/v1/kv/{key}", ("If-Match", "*"));

    public static async Task<long> GetUsedMemoryAsync(this RedisServer redis) =>
        long.Parse(RedisInfo.ParseFields(await redis.CliAsync("INFO", "memory"))["used_memory"], CultureInfo.InvariantCulture);

    public static Task SetMaxMemoryAsync(this RedisServer redis, long bytes) =>
        redis.CliAsync("CONFIG", "SET", "maxmemory", bytes.ToString(CultureInfo.InvariantCulture));
}
