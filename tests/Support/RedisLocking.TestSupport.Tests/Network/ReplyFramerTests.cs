using System.Text;

namespace RedisLocking.TestSupport.Tests.Network;

[Tier.Unit]
public sealed class ReplyFramerTests
{
    private static readonly string[] Replies =
        [
            "+OK\r\n", "$-1\r\n", "$7\r\n-ERR\r\n\u00ff\r\n", "*0\r\n", "*2\r\n*1\r\n:1\r\n$0\r\n\r\n", "%1\r\n+key\r\n=7\r\ntxt:a\r\n\r\n",
            ">2\r\n_\r\n#t\r\n", "-ERR no\r\n",
        ];

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(1000)]
    public void Replies_are_framed_correctly_for_any_packet_size(int size)
    {
        var framer = new ReplyFramer();
        var packets = Encoding.Latin1.GetBytes(string.Concat(Replies)).Chunk(size);

        var replies = packets.SelectMany(packet => framer.Take(packet)).ToArray();

        replies.ShouldBe(Replies);
    }
}
