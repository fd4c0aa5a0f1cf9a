using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.TestSupport.Tests.Vendors;

/// <summary>Verifies that each vendor rule rejects only the commands that it's meant to reject.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class VendorRuleTests
{
    [Fact]
    public async Task Rejected_command_is_unknown_inside_and_outside_scripts_and_aborts_a_transaction()
    {
        await using var vendor = await VendorRedis.StartAsync(VendorRule.Reject("APPEND", "CLIENT ID"));
        await using var redis = await vendor.ConnectAsync();

        (await GetErrorAsync(redis, "append", "a", "b")).ShouldBe("ERR unknown command 'APPEND'");
        (await GetErrorAsync(redis, "CLIENT", "id")).ShouldBe("ERR unknown subcommand 'ID'");
        (await GetErrorAsync(redis, "EVAL", "return redis.call('append', 'a', 'b')", "0")).ShouldContain("Unknown Redis command");
        (await redis.SendAsync("CLIENT", "SETNAME", "me")).Text.ShouldBe("OK");

        await redis.SendAsync("MULTI");
        await GetErrorAsync(redis, "APPEND", "a", "b");
        (await GetErrorAsync(redis, "EXEC")).ShouldStartWith("EXECABORT");
    }

    [Fact]
    public async Task Command_rejected_in_scripts_raises_an_error_from_call_and_returns_it_from_pcall()
    {
        await using var vendor = await VendorRedis.StartAsync(VendorRule.RejectInScripts("TIME"));
        await using var redis = await vendor.ConnectAsync();

        (await GetErrorAsync(redis, "EVAL", "redis.call('time') return 1", "0")).ShouldContain("not allowed from script");
        (await redis.SendAsync("EVAL", "return { redis.pcall('TIME').err }", "0")).Texts.ShouldBe(["ERR This Redis command is not allowed from script"]);
        (await redis.SendAsync("EVAL", "local call = redis.call return { tostring(pcall(call, 'TIME')), call('ECHO', 'on') }", "0"))
            .Texts.ShouldBe(["false", "on"]);
        (await redis.SendAsync("TIME")).Items.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData("-- a comment\nlocal a = 1\nreturn redis.call('HGET', 'text', 'field')")]
    [InlineData("local call = redis.call\n\ncall('HGET', 'text', 'field')")]
    [InlineData("\n\nreturn nothing.field")]
    public async Task Wrapped_script_preserves_its_original_hash_and_line_numbers(string script)
    {
#pragma warning disable CA5350 // Redis identifies cached scripts by their SHA-1.
        var hash = Convert.ToHexStringLower(SHA1.HashData(Encoding.UTF8.GetBytes(script)));
#pragma warning restore CA5350
        await using var vendor = await VendorRedis.StartAsync(VendorRule.RejectInScripts("TIME"));
        await using var redis = await vendor.ConnectAsync();
        await redis.SendAsync("SET", "text", "é");

        (await GetErrorAsync(redis, "EVALSHA", hash, "0")).ShouldStartWith("NOSCRIPT");
        (await redis.SendAsync("SCRIPT", "LOAD", script)).Text.ShouldBe(hash);
        (await redis.SendAsync("SCRIPT", "EXISTS", hash)).Texts.ShouldBe(["1"]);
        (await GetErrorAsync(redis, "EVALSHA", hash, "0")).ShouldMatch($"{hash}.*user_script:3");
        (await redis.SendAsync("GET", "text")).Text.ShouldBe("é");
    }

    [Fact]
    public async Task Scripts_and_transactions_are_limited_to_one_hash_slot()
    {
        await using var vendor = await VendorRedis.StartAsync(VendorRule.OneSlotForEachCall);
        await using var redis = await vendor.ConnectAsync();

        (await GetErrorAsync(redis, "EVAL", "return 1", "2", "a", "b")).ShouldStartWith("CROSSSLOT");
        (await GetErrorAsync(redis, "RENAME", "a", "b")).ShouldStartWith("CROSSSLOT");
        (await redis.SendAsync("EXISTS", "a", "b")).Number.ShouldBe(0);

        await redis.SendAsync("WATCH", "a");
        await redis.SendAsync("MULTI");
        await redis.SendAsync("SET", "x{a}", "1");
        (await GetErrorAsync(redis, "DEL", "b")).ShouldStartWith("CROSSSLOT");
        (await GetErrorAsync(redis, "EXEC")).ShouldStartWith("EXECABORT");

        await redis.SendAsync("MULTI");
        await redis.SendAsync("SET", "b", "1");
        (await redis.SendAsync("EXEC")).Texts.ShouldBe(["OK"]);
    }

    [Fact]
    public async Task Script_sees_one_shard_while_a_plain_SCAN_sees_all_shards()
    {
        var sameSlot = Enumerable.Range(0, int.MaxValue)
            .Select(number => $"key:{number}")
            .First(key => CommandKeys.GetSlot(key) == CommandKeys.GetSlot("a"));
        await using var vendor = await VendorRedis.StartAsync(VendorRule.OtherSlotsAreMissingInScripts);
        await using var redis = await vendor.ConnectAsync();
        await redis.SendAsync("MSET", "a", "1", "x{a}", "2", sameSlot, "3", "b", "4");

        (await redis.SendAsync("EVAL", "return redis.call('MGET', 'x{a}', ARGV[1], 'b')", "1", "a", sameSlot)).Texts.ShouldBe(["2", "3", null]);
        (await redis.SendAsync("EVAL", "return redis.call('SCAN', 0)[2]", "1", "a")).Texts.ShouldBe(["a", "x{a}", sameSlot], ignoreOrder: true);
        (await redis.SendAsync("EVAL", "return redis.call('KEYS', '*')", "0")).Texts.ShouldBeEmpty();
        (await redis.SendAsync("SCAN", "0")).Items[1].Items.Count.ShouldBe(4);

        await redis.SendAsync("EVAL", "redis.call('SET', 'b', 'changed')", "1", "a");
        (await redis.SendAsync("GET", "b")).Text.ShouldBe("4");
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("--!df flags=allow-undeclared-keys\n", true)]
    [InlineData("\n --!df flags=disable-atomicity,allow-undeclared-keys\n", true)]
    [InlineData("-- a comment\n--!df flags=allow-undeclared-keys\n", false)]
    public async Task Undeclared_key_requires_the_flag_at_the_start_of_the_script(string start, bool isAllowed)
    {
        await using var vendor = await VendorRedis.StartAsync(VendorRule.DeclaredKeysOnly);
        await using var redis = await vendor.ConnectAsync();

        var errors = await redis.SendAsync(
            "EVAL",
            start + "return { redis.pcall('MGET', 'a').err or 'none', redis.pcall('MGET', 'a', 'b').err or 'none' }",
            "1",
            "a");

        errors.Texts.ShouldBe(["none", isAllowed ? "none" : "ERR script tried accessing undeclared key, key: b"]);
    }

    internal static async Task<string> GetErrorAsync(RespConnection redis, params string[] command) =>
        (await Should.ThrowAsync<RedisErrorException>(() => redis.SendAsync(command))).Message;
}
