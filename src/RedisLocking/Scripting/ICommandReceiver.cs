using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Lets a test double of <see cref="IConnectionMultiplexer"/> receive commands, as in the simulation. A <see cref="RespContext"/> can't be substituted.
/// </summary>
internal interface ICommandReceiver
{
    Task<RedisResult> ReceiveAsync(ClientCommand command);
}
