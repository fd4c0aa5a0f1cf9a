using RedisLocking.Configuration;
using RedisLocking.Connections;

namespace RedisLocking.Tests.Configuration;

[Tier.Unit]
public sealed class ConnectionStringTests
{
    [Theory]
    [InlineData("redis://cache", "cache:6379", null, null, false, null)]
    [InlineData("redis://cache:6380/3", "cache:6380", null, null, false, 3)]
    [InlineData("rediss://:a%2Cb%40c@cache.example.org:6380/", "cache.example.org:6380", null, "a,b@c", true, null)]
    [InlineData("redis://locks:p:q@127.0.0.1:7000", "127.0.0.1:7000", "locks", "p:q", false, null)]
    [InlineData("redis://default:secret@[::1]:7000", "[::1]:7000", null, "secret", false, null)]
    [InlineData(" redis://cache:6379 \n", "cache:6379", null, null, false, null)]
    public void Redis_URL_is_parsed_into_its_parts(string text, string server, string? user, string? password, bool ssl, int? database)
    {
        var options = ConnectionString.ParseOptions(text);

        GetServers(text).ShouldBe([server]);
        options.User.ShouldBe(user);
        options.Password.ShouldBe(password);
        options.Ssl.ShouldBe(ssl);
        options.DefaultDatabase.ShouldBe(database);
    }

    [Theory]
    [InlineData("a:6379,password=secret", "secret", "a:6379")]
    [InlineData("a:6379,password=secret,", "secret", "a:6379")]
    [InlineData("a:6379,password=\"sec,ret\"", "sec,ret", "a:6379")]
    [InlineData("a:6379,password=\"s,e=f,t\",ssl=true", "s,e=f,t", "a:6379")]
    [InlineData("a:6379,password=sec,r!t", "sec,r!t", "a:6379")]
    [InlineData("a:6379,password=sec,r!t,ssl=true", "sec,r!t", "a:6379")]
    [InlineData("a:6379,password=\"quoted\"", "\"quoted\"", "a:6379")]
    [InlineData("a:6379,password=secret,b:6379", "secret", "a:6379", "b:6379")]
    [InlineData("password=secret,127.0.0.1", "secret", "127.0.0.1:0")]
    public void Password_in_a_connection_string_is_parsed_completely(string text, string password, params string[] servers)
    {
        ConnectionString.ParseOptions(text).Password.ShouldBe(password);
        GetServers(text).ShouldBe(servers);
    }

    [Theory]
    [InlineData("a:6379,password=sec,ret", "in quotes")]
    [InlineData("'redis://a:6379/sec'", "database number")]
    [InlineData("a:6379,password=sec,re=t", "quotes")]
    [InlineData("a:6379,syncTimeout=secret", "host:6379,option=value")]
    [InlineData("a:6379,username=app,password=secret", "user, password, ssl, defaultDatabase")]
    [InlineData("a:6379;password=secret", "not semicolons")]
    [InlineData("@Microsoft.KeyVault(SecretUri=https://vault.invalid/redis)", "was resolved")]
    [InlineData("redis://:secret@a:6379,abortConnect=false", "A URL cannot have options")]
    [InlineData("redis://a,password=secret@b", "a URL cannot have options")]
    [InlineData("localhost,abortConnect false", "neither a valid server address nor an option")]
    [InlineData("a:6379,b:6379/0,c:6379", "neither a valid server address nor an option")]
    [InlineData("user:secret@a:6379,b:6379", "neither a valid server address nor an option")]
    [InlineData(":6379,redis,password=secret", "neither a valid server address nor an option")]
    [InlineData("${REDIS_REPLICA},redis,password=secret", "was resolved")]
    [InlineData("a:6379,password:123,secret", "neither a valid server address nor an option")]
    [InlineData("a:6379,name=app;password=secret", "Separate options with commas")]
    [InlineData("${REDIS}:sec=ret,secret", "was resolved")]
    [InlineData("a:6379,secret", "could be a password")]
    [InlineData("a:6379,ssl=true,secret", "could be a password")]
    [InlineData("a:6379,12345678", "could be a password")]
    [InlineData("a, password = sec,ret", "could be a password")]
    [InlineData("http://secret", "redis://")]
    [InlineData("redis://user:secret@", "redis://user:password@host:6379/0")]
    [InlineData("redis://a/secret", "database")]
    [InlineData("redis://a?ssl=secret", "host:6379,option=value")]
    public void Error_for_an_invalid_connection_string_shows_the_format_but_not_the_password(string text, string expected)
    {
        var exception = Should.Throw<FormatException>(() => ConnectionString.ParseOptions(text));

        exception.Message.ShouldContain(expected);
        exception.Message.ShouldNotContain("sec,");
        exception.Message.ShouldNotContain("secret");
    }

    [Theory]
    [InlineData("cache_1.internal.,[::1]:7000,10.0.0.1", "cache_1.internal.:0", "[::1]:7000", "10.0.0.1:0")]
    [InlineData("a:6379,$CONFIG=,$INFO=details", "a:6379")]
    [InlineData("a,b:6380", "a:0", "b:6380")]
    [InlineData("a,b,serviceName=main,password=x", "a:0", "b:0")]
    [InlineData("a:6379, password = x, b:6379,", "a:6379", "b:6379")]
    [InlineData("shop.redis.cache.windows.net:6380,password=a+b/c=,ssl=True,abortConnect=False", "shop.redis.cache.windows.net:6380")]
    [InlineData("clustercfg.shop.abc123.use1.cache.amazonaws.com:6379,ssl=true,user=app,password=x", "clustercfg.shop.abc123.use1.cache.amazonaws.com:6379")]
    [InlineData("localhost:55001,password=a{b}(c)~*!+-_.", "localhost:55001")]
    public void Valid_servers_are_accepted(string text, params string[] servers) => GetServers(text).ShouldBe(servers);

    [Fact]
    public void Parse_keeps_a_Unix_socket_whose_path_has_an_at_sign() => GetServers("!/run/redis@main/redis.sock").ShouldBe(["/run/redis@main/redis.sock"]);

    // Only newer clients can parse sentinelPassword, so the test calls the rules directly.
    [Fact]
    public void Sentinel_password_option_is_not_treated_as_a_misplaced_password() =>
        Should.NotThrow(() => ServerListRules.Validate("sentinel1,serviceName=main,sentinelPassword=secret,sentinel2"));

    // Port 0 means that the client uses the default port.
    private static IEnumerable<string> GetServers(string text) => ConnectionString.ParseOptions(text).EndPoints.Select(EndPointFormatter.Format);
}
