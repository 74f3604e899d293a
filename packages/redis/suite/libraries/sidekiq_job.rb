# Sidekiq runs a job. This file starts the worker process, which loads it again.
ENV['REDIS_URL'] = "redis://127.0.0.1:#{ARGV[0]}" if $PROGRAM_NAME == __FILE__
require 'sidekiq'

class SumJob
  include Sidekiq::Worker

  def perform(left, right)
    Sidekiq.redis { |redis| redis.lpush('sums', left + right) }
  end
end

if $PROGRAM_NAME == __FILE__
  worker = spawn('sidekiq', '--require', File.expand_path(__FILE__), out: :err)
  begin
    SumJob.perform_async(2, 3)
    popped = Sidekiq.redis { |redis| redis.brpop('sums', timeout: 60) }
    raise "the job gave #{popped.inspect}" unless popped == %w[sums 5]
  ensure
    Process.kill('TERM', worker)
    Process.wait(worker)
  end
  puts 'a job'
end
